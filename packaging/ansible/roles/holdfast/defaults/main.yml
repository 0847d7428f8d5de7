---
# docs/ansible.md describes these variables.
holdfast_cluster: ""
holdfast_group: holdfast
holdfast_package: ""
holdfast_node_name: "{{ inventory_hostname_short }}"
holdfast_addresses: []
holdfast_secrets: {}
holdfast_config: ""
holdfast_variables: {}
holdfast_prune: false
holdfast_timeout: 10m
# The full path is needed because crmsh has a program of the same name.
holdfast_crm: /usr/bin/crm
