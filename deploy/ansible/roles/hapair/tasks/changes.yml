---
- name: Apply the configuration file
  ansible.builtin.include_tasks: run.yml
  vars:
    hapair_words: [apply]

- name: List the pools
  ansible.builtin.command: hapair status --json
  register: hapair_status
  check_mode: false
  changed_when: false

- name: Keep their names
  ansible.builtin.set_fact:
    hapair_known_pools: "{{ (hapair_status.stdout | from_json).pools | map(attribute='name') }}"

- name: Compare the settings with those that hapair has accepted
  ansible.builtin.stat:
    path: "{{ hapair_accepted }}/{{ item.name }}"
  loop: "{{ hapair_kept_pools }}"
  loop_control:
    label: "{{ item.name }}"
  register: hapair_records

- name: Remove pools
  ansible.builtin.include_tasks: run.yml
  vars:
    hapair_words: [pool, remove, "{{ item }}"]
  loop: "{{ hapair_removed_pools | map(attribute='name') | select('in', hapair_known_pools) }}"

# hapair refuses other settings for a pool that exists. A pool without a record is taken as it is.
- name: Add pools
  ansible.builtin.include_tasks: run.yml
  vars:
    hapair_words: [pool, add, "name={{ item.item.name }},{{ item.item.settings }}"]
  loop: "{{ hapair_records.results }}"
  loop_control:
    label: "{{ item.item.name }}"
  when: item.item.name not in hapair_known_pools or (item.stat.exists and item.stat.checksum != item.item.settings | checksum)
