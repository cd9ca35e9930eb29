- name: Copy the package
  ansible.builtin.copy:
    src: "{{ drover_agent_package }}"
    dest: "{{ drover_agent_package_copy }}"
    mode: "0644"
  register: drover_agent_copy

- name: Install the .deb
  ansible.builtin.apt:
    deb: "{{ drover_agent_package_copy }}"
    install_recommends: false
  when: drover_agent_package.endswith('.deb') and not (ansible_check_mode and drover_agent_copy is changed)

- name: Install the .rpm
  ansible.builtin.dnf:
    name: "{{ drover_agent_package_copy }}"
    install_weak_deps: false
    disable_gpg_check: true  # Drover's build does not sign packages
  when: drover_agent_package.endswith('.rpm') and not (ansible_check_mode and drover_agent_copy is changed)
