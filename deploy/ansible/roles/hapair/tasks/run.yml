---
# Runs hapair with hapair_words. These may contain a password, so only hapair's answer is shown.
- name: Run hapair {{ hapair_words[:2] | join(' ') }}
  ansible.builtin.command:
    argv: >-
      {{ ['hapair'] + hapair_words + ['--json'] + (['--via', hapair_via] if hapair_via else [])
      + (['--dry-run'] if ansible_check_mode else []) }}
    stdin: "\n"  # so that hapair asks no questions
  register: hapair_result
  check_mode: false
  changed_when: false
  failed_when: false
  no_log: true

- name: Report the result
  vars:
    hapair_answer: "{{ hapair_result.stdout | default('{}', true) | from_json }}"
    hapair_steps: "{{ (hapair_answer.apply | default(hapair_answer)).steps | default([]) }}"
    hapair_error: "{{ hapair_answer.error | default(hapair_result.stderr | default(hapair_result.msg, true)) }}"
  ansible.builtin.debug:
    msg:
      steps: "{{ hapair_steps }}"
      notes: "{{ ['problems', 'warnings', 'notes', 'drbd'] | select('in', hapair_answer) | map('extract', hapair_answer) | flatten }}"
      error: "{{ hapair_error }}"
  changed_when: hapair_steps | length > 0
  failed_when: hapair_result.rc != 0 and not (hapair_harmless_error is defined and hapair_harmless_error in hapair_error)
