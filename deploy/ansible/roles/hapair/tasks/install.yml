---
# Both hosts pass through this file together, so one has finished before the other begins.
- name: Install on {{ hapair_turn }}
  when: inventory_hostname == hapair_turn and ansible_play_batch | length == 2
  vars:
    hapair_deb_list: "{{ hapair_debs | map('basename') | map('regex_replace', '^', hapair_cache + '/') | join(',') }}"
    hapair_is_pair: "{{ hapair_configured | length == 2 and not ansible_check_mode }}"
  block:
    - name: Install the storage packages
      ansible.builtin.apt:
        name: "{{ hapair_packages }}"
      when: hapair_packages | length > 0

    - name: Compare hapair's packages with the installed ones
      ansible.builtin.apt:
        deb: "{{ hapair_deb_list }}"
      check_mode: true
      register: hapair_upgrade
      when: hapair_debs | length > 0 and not (ansible_check_mode and hapair_copied is changed)

    - name: Wait until each node can take over
      ansible.builtin.command: hapair health --json
      register: hapair_health
      changed_when: false
      failed_when: (hapair_health.stdout | from_json).directions | default([]) | selectattr('possible') | length < 2
      until: hapair_health is succeeded
      retries: 20
      delay: 3
      when: hapair_is_pair and hapair_upgrade is changed

    - name: Install hapair's packages  # noqa: no-handler
      ansible.builtin.apt:
        deb: "{{ hapair_deb_list }}"
      when: hapair_upgrade is changed

    - name: Read the installed and the running build
      ansible.builtin.command: hapair {{ item }} --json
      loop: [version, status]
      register: hapair_builds
      changed_when: false
      failed_when: false
      when: hapair_is_pair

    # The package has tried this too, but a failure there does not fail the installation.
    - name: Restart the daemons while the pools keep running
      ansible.builtin.command: hapair restart
      changed_when: true
      when:
        - hapair_is_pair
        - hapair_builds.results[1].rc == 0
        - hapair_builds.results | map(attribute='stdout') | map('from_json') | map(attribute='build', default='') | unique | length > 1
