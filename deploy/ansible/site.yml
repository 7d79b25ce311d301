---
- name: Set up, change or upgrade a storage pair
  hosts: hapair
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles:
    - hapair
