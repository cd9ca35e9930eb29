drover_agent_package: ""
drover_agent_token: "{{ lookup('ansible.builtin.env', 'DROVER_JOIN_TOKEN') }}"
drover_agent_name: "{{ inventory_hostname }}"
