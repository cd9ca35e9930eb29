# See docs/how-to/enroll-hosts.md.
- name: Install and enroll Drover agents
  hosts: drover_agents
  become: true
  gather_facts: false
  roles:
    - drover_agent
