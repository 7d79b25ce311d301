---
- name: Create the folders
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop:
    - "{{ hapair_cache }}"
    - "{{ hapair_accepted }}"

- name: Copy hapair's packages
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "{{ hapair_cache }}/"
    mode: "0644"
  loop: "{{ hapair_debs }}"
  register: hapair_copied

- name: Write the secrets
  ansible.builtin.copy:
    content: "{{ hapair_secrets[item] }}\n"
    dest: /etc/hapair/{{ item }}
    mode: "0600"
  loop: "{{ hapair_secrets | list }}"
  diff: false
  no_log: true
