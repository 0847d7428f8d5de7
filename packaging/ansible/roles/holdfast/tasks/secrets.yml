---
# 'crm secret set' always reports a change, so the role compares the values first.
- name: List the secrets
  ansible.builtin.command:
    argv: "{{ holdfast_json + ['secret', 'list'] }}"
  register: holdfast_secret_list
  check_mode: false
  changed_when: false

- name: Read the checksums of the secrets
  ansible.builtin.stat:
    path: "{{ holdfast_state_dir }}/secrets/{{ item }}"
    checksum_algorithm: sha256
  loop: "{{ holdfast_secrets | list }}"
  register: holdfast_checksums
  no_log: true

- name: Set the secrets that differ
  vars:
    holdfast_copies: >-
      {{ (holdfast_secret_list.stdout | from_json or []) | selectattr('name', 'eq', item.item) | selectattr('carried')
         | map(attribute='nodes') | flatten | map(attribute='state') | list }}
  ansible.builtin.command:
    argv: "{{ holdfast_json + ['secret', 'set', item.item] }}"
    stdin: "{{ holdfast_secrets[item.item] | default('', true) | string }}"
  loop: "{{ holdfast_checksums.results | default([]) }}"
  when: >-
    holdfast_copies | length == 0 or 'changed' in holdfast_copies or
    item.stat.checksum | default('') != (holdfast_secrets[item.item] | string).rstrip('\r\n') | hash('sha256')
  register: holdfast_secrets_set
  changed_when: false
  failed_when: false
  no_log: true

# This task reports the changes and errors that no_log hides. In check mode, a command that would run has rc 0.
- name: Report the secrets that differ
  vars:
    holdfast_result: "{{ holdfast_secrets_set.results | selectattr('item.item', 'eq', item) | first }}"
  ansible.builtin.debug:
    msg: "{{ holdfast_result.stderr or 'Secret ' ~ item ~ (' would be set.' if ansible_check_mode else ' was set.') }}"
  loop: "{{ holdfast_secrets_set.results | default([]) | selectattr('rc', 'defined') | map(attribute='item.item') | list }}"
  register: holdfast_secrets_report
  changed_when: true
  failed_when: holdfast_result.rc != 0
