---
# Invariant: a cluster is created only if every host of the group has answered that it has no node identity.
# Hosts that --limit excludes are also queried, and a member whose daemon is stopped still counts.
- name: Look for a node identity on every host of the group
  ansible.builtin.stat:
    path: "{{ holdfast_state_dir }}/identity/cluster.json"
    get_attributes: false
    get_mime: false
  delegate_to: "{{ item }}"
  loop: "{{ groups[holdfast_group] }}"
  when: inventory_hostname == ansible_play_batch[0]
  run_once: false # with run_once, an unreachable host aborts the play despite ignore_unreachable
  ignore_unreachable: true
  register: holdfast_identities

- name: Classify the hosts
  vars:
    holdfast_answers: "{{ hostvars[ansible_play_batch[0]].holdfast_identities.results | selectattr('stat', 'defined') | list }}"
  ansible.builtin.set_fact:
    holdfast_members: "{{ holdfast_answers | selectattr('stat.exists') | map(attribute='item') | list }}"
    holdfast_new_hosts: "{{ holdfast_answers | rejectattr('stat.exists') | map(attribute='item') | intersect(ansible_play_batch) }}"

- name: Require all hosts for a new cluster
  vars:
    holdfast_absent: "{{ groups[holdfast_group] | difference(holdfast_new_hosts) }}"
  ansible.builtin.fail:
    msg: No member was found, and creating a cluster requires all hosts. Unreachable or excluded are {{ holdfast_absent | join(', ') }}.
  when: holdfast_members | length == 0 and holdfast_absent | length > 0

- name: Query the members
  ansible.builtin.command:
    argv: "{{ holdfast_json + ['cluster', 'status'] }}"
  delegate_to: "{{ item }}"
  loop: "{{ holdfast_members }}"
  register: holdfast_statuses
  check_mode: false
  changed_when: false
  failed_when: holdfast_statuses.rc not in [0, 102] # 102: the daemon is not running

- name: Choose the host that runs the cluster commands
  vars:
    holdfast_running: "{{ holdfast_statuses.results | selectattr('rc', 'eq', 0) | list }}"
    holdfast_views: "{{ holdfast_running | map(attribute='stdout') | map('from_json') | list }}"
    holdfast_quorate: "{{ holdfast_running | zip(holdfast_views) | selectattr('1.quorum') | map(attribute='0.item') | list }}"
  block:
    - name: Require a member with quorum
      ansible.builtin.fail:
        msg: No reachable member ({{ holdfast_members | join(', ') }}) has quorum. Start the cluster's nodes, then run the playbook again.
      when: holdfast_members | length > 0 and holdfast_quorate | length == 0

    - name: Require a single cluster with the expected name
      vars:
        holdfast_names: "{{ holdfast_views | groupby('id') | map(attribute='1.0.name') | list }}"
      ansible.builtin.fail:
        msg: Expected only cluster {{ holdfast_cluster }}, but found {{ holdfast_names | join(' and ') }}. Correct the inventory.
      when: holdfast_names not in [[], [holdfast_cluster]]

    - name: Remember the chosen host
      ansible.builtin.set_fact:
        holdfast_contact: "{{ (holdfast_quorate or groups[holdfast_group]) | first }}"
