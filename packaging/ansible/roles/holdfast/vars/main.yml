---
holdfast_state_dir: /var/lib/holdfast
holdfast_json: ["{{ holdfast_crm }}", --output=json]
holdfast_node_flags: "{{ ['--name', holdfast_node_name] + ['--address='] | product([holdfast_addresses] | flatten) | map('join') | list }}"
holdfast_config_flags: >-
  {{ ['--var='] | product(holdfast_variables.items() | map('join', '=')) | map('join') | list
     + (['--prune'] if holdfast_prune | bool else []) }}
