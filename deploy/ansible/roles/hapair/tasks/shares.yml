---
- name: Add shares to {{ hapair_pool.name }}
  ansible.builtin.include_tasks: run.yml
  vars:
    hapair_words: [share, add, "{{ hapair_pool.name }}", "{{ hapair_pool.shares | join(',') }}", --replace]
  when: hapair_pool.shares | default([]) | length > 0

- name: Remove shares from {{ hapair_pool.name }}
  ansible.builtin.include_tasks: run.yml
  vars:
    hapair_words: [share, remove, "{{ hapair_pool.name }}", "{{ item }}"]
    hapair_harmless_error: "{{ hapair_pool.name }} has no {{ item }}"
  loop: "{{ hapair_pool.removed_shares | default([]) }}"
