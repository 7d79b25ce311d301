---
- name: Report a node that is not set up
  ansible.builtin.debug:
    msg: hapair would set up {{ ansible_play_hosts_all | difference(hapair_configured) | join(' and ') }}.
  changed_when: true
  when: ansible_check_mode

- name: Create a new pair
  ansible.builtin.include_tasks: run.yml
  vars:
    hapair_partner_fence: "{{ hostvars[hapair_partner].hapair_fence | default('') }}"
    hapair_pool_settings: >-
      {{ hapair_kept_pools | map(attribute='name') | zip(hapair_kept_pools | map(attribute='settings')) | map('join', ',') }}
    hapair_words: >-
      {{ ['init', '--apply', '--node', hapair_name, '--partner', hapair_partner_name]
      + (['--fence', hapair_partner_fence] if hapair_partner_fence else [])
      + (['--partner-fence', hapair_fence] if hapair_fence is defined else [])
      + hapair_pool_settings | map('regex_replace', '^', '--pool=name=') | list + hapair_init_options }}
  when: hapair_configured | length == 0 and not ansible_check_mode

- name: Ask whether this node is a survivor
  ansible.builtin.command: hapair status --json
  register: hapair_survivor
  changed_when: false
  failed_when: false
  when: hapair_configured | length == 1 and not ansible_check_mode

- name: Make the new server the partner
  ansible.builtin.include_tasks: run.yml
  vars:
    hapair_words: [join]
  when: hapair_survivor.rc | default(1) == 0
