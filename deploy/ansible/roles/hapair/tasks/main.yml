---
- name: Require both nodes
  ansible.builtin.assert:
    that: ansible_play_hosts_all | length == 2 and ansible_play_batch | length == 2
    fail_msg: The play needs exactly the two hosts of one pair, without serial or --limit.
    quiet: true

- name: Check the description of each pool
  ansible.builtin.assert:
    that:
      - item is mapping and item.name is defined
      - item.keys() | difference(['name', 'settings', 'shares', 'removed_shares', 'state']) | length == 0
      - item.state | default('present') in ['present', 'absent']
      - item.state | default('present') == 'absent' or item.settings is defined
      - item.shares | default([]) | type_debug is search('list|Sequence|List')
      - item.removed_shares | default([]) | type_debug is search('list|Sequence|List')
    fail_msg: >-
      Found {{ item }} in hapair_pools. Allowed: name, settings, the lists shares and removed_shares,
      and state, which is present or absent.
    quiet: true
  loop: "{{ hapair_pools }}"

- name: Look for a configuration
  ansible.builtin.stat:
    path: /etc/hapair/hapair.json
    get_checksum: false
  register: hapair_file

- name: Copy the files
  ansible.builtin.import_tasks: files.yml

- name: Install the packages, on one node at a time
  ansible.builtin.include_tasks: install.yml
  loop: "{{ ansible_play_hosts_all }}"
  loop_control:
    loop_var: hapair_turn

- name: Set up the pair
  ansible.builtin.include_tasks: pair.yml
  when: inventory_hostname == hapair_leader and hapair_configured | length < 2

- name: Apply the changes
  ansible.builtin.include_tasks: changes.yml
  when: inventory_hostname == hapair_leader and (hapair_configured | length == 2 or not ansible_check_mode)

# A later run then skips these pools, whose shares may have changed since.
- name: Record the settings that hapair has accepted
  ansible.builtin.copy:
    content: "{{ item.settings }}"
    dest: "{{ hapair_accepted }}/{{ item.name }}"
    mode: "0644"
  loop: "{{ hapair_kept_pools }}"
  loop_control:
    label: "{{ item.name }}"
  when: not ansible_check_mode and ansible_play_batch | length == 2

- name: Change the shares
  ansible.builtin.include_tasks: shares.yml
  loop: "{{ hapair_kept_pools }}"
  loop_control:
    loop_var: hapair_pool
    label: "{{ hapair_pool.name }}"
  when: inventory_hostname == hapair_leader and (not ansible_check_mode or hapair_pool.name in hapair_known_pools | default([]))
