---
- name: Create or join the cluster
  block:
    - name: Create the cluster
      ansible.builtin.command:
        argv: "{{ holdfast_json + ['cluster', 'init', holdfast_cluster] + holdfast_node_flags }}"
      when: inventory_hostname == holdfast_contact
      changed_when: true
      no_log: true # the output contains a token

    - name: Create a join token
      ansible.builtin.command:
        argv: "{{ holdfast_json + ['cluster', 'token'] }}"
      delegate_to: "{{ holdfast_contact }}"
      when: inventory_hostname != holdfast_contact
      register: holdfast_token
      changed_when: true
      no_log: true

    - name: Join the cluster
      ansible.builtin.command:
        argv: "{{ holdfast_json + ['cluster', 'join', '-'] + holdfast_node_flags }}"
        stdin: "{{ (holdfast_token.stdout | from_json).token }}"
      when: inventory_hostname != holdfast_contact
      throttle: 1
      changed_when: true
      no_log: true
  rescue:
    # no_log also hides errors. crm never writes a token to standard error.
    - name: Report why the host was not added
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) }}"

- name: Wait until the node is online
  ansible.builtin.command:
    argv: "{{ holdfast_json + ['status'] }}"
  delegate_to: "{{ holdfast_contact }}"
  register: holdfast_status
  until: >-
    holdfast_status.rc == 0 and
    holdfast_node_name in (holdfast_status.stdout | from_json).nodes | selectattr('online') | map(attribute='name')
  retries: 60
  delay: 1
  changed_when: false
