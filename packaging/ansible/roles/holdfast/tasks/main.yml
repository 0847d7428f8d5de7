---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - holdfast_cluster | length > 0
      - ansible_play_batch | difference(groups[holdfast_group] | default([])) | length == 0
    fail_msg: Set holdfast_cluster, and run the role only on hosts of the inventory group "{{ holdfast_group }}" (holdfast_group).
    quiet: true

- name: Find the cluster
  ansible.builtin.import_tasks: discover.yml
  run_once: true

# Members are not upgraded here: 'crm roll' checks each node before it continues with the next.
- name: Install the package
  ansible.builtin.include_tasks: install.yml
  when: inventory_hostname in holdfast_new_hosts and holdfast_package | length > 0

- name: Add the new hosts
  ansible.builtin.include_tasks: join.yml
  when: inventory_hostname in holdfast_new_hosts and not ansible_check_mode

- name: Report the hosts that would be added
  ansible.builtin.debug:
    msg: "{{ holdfast_node_name }} would become a node of cluster {{ holdfast_cluster }}."
  changed_when: true
  when: inventory_hostname in holdfast_new_hosts and ansible_check_mode

- name: Configure the cluster through one member
  when: holdfast_members | length > 0 or not ansible_check_mode
  delegate_to: "{{ holdfast_contact }}"
  run_once: true
  block:
    - name: Set the secrets
      ansible.builtin.import_tasks: secrets.yml

    - name: Plan or apply the configuration
      ansible.builtin.import_tasks: configure.yml
      when: holdfast_config | length > 0

- name: Fail the hosts that were unreachable
  ansible.builtin.fail:
    msg: "{{ inventory_hostname }} was unreachable, so its membership was not checked."
  when: inventory_hostname not in holdfast_members + holdfast_new_hosts
