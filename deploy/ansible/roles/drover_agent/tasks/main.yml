- name: Look for an earlier enrollment
  ansible.builtin.stat:
    path: /var/lib/drover-agent/identity.json
    get_checksum: false
  register: drover_agent_identity

- name: Require a token for a new host
  ansible.builtin.fail:
    msg: This host is not enrolled. Run drover token create, and set DROVER_JOIN_TOKEN or drover_agent_token.
  when: not drover_agent_identity.stat.exists and drover_agent_token == ''

- name: Require a known package format
  ansible.builtin.fail:
    msg: drover_agent_package must be a .deb or .rpm file, not {{ drover_agent_package }}.
  when: drover_agent_package != '' and not drover_agent_package.endswith(('.deb', '.rpm'))

- name: Install the agent
  ansible.builtin.import_tasks: install.yml
  when: drover_agent_package != ''

- name: Look for the agent
  ansible.builtin.command: drover-agent --version
  register: drover_agent_version
  check_mode: false
  changed_when: false
  failed_when: false

- name: Require the agent
  ansible.builtin.fail:
    msg: drover-agent is not installed. Set drover_agent_package to its .deb or .rpm file.
  when: drover_agent_version.rc != 0 and drover_agent_package == ''

# The agent rereads it without a restart.
- name: Write the policy
  ansible.builtin.copy:
    content: "# Managed by Ansible.\n{{ drover_agent_policy | to_nice_yaml }}"
    dest: /etc/drover/agent.yaml
    owner: root
    group: root
    mode: "0644"
    validate: drover-agent --policy %s check-policy

# Ansible would put an environment variable on a command line, so the token goes through stdin.
- name: Join the controller
  ansible.builtin.command:
    argv: [drover-agent, join, --token-file, "-", --name, "{{ drover_agent_name }}", "{{ drover_agent_controller }}"]
    stdin: "{{ drover_agent_token }}"
  when: drover_agent_token != '' and not ansible_check_mode
  register: drover_agent_join
  # Exit status 1 can be temporary. After the last attempt, the next task shows the error that no_log hides.
  until: drover_agent_join.rc != 1 or drover_agent_join.attempts == 6
  retries: 6
  delay: 5
  changed_when: drover_agent_join.rc == 0 and not drover_agent_identity.stat.exists
  failed_when: false
  no_log: true

- name: Report a failed join
  ansible.builtin.fail:
    msg: >-
      {{ drover_agent_join.stderr or drover_agent_join.msg }}
      {{ '(This role never adds --force: run drover-agent join on the host.)' if '--force' in drover_agent_join.stderr else '' }}
  when: drover_agent_join.rc | default(0) != 0

- name: Start the agent
  ansible.builtin.systemd:
    name: drover-agent
    enabled: true
    state: started
  when: drover_agent_version.rc == 0 or not ansible_check_mode
