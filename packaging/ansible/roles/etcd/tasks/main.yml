---
- name: Check the inventory
  ansible.builtin.assert:
    that:
      - ('etcd_members' in group_names) != ('etcd_proxies' in group_names)
      - etcd_tls_move in ['none', 'start', 'finish']
      - etcd_removable is sequence and etcd_removable is not string
    fail_msg: >-
      A host must be in exactly one of the groups etcd_members and etcd_proxies.
      etcd_tls_move must be none, start or finish, and etcd_removable a list.
    quiet: true

- name: Look for upstream etcd
  ansible.builtin.import_tasks: adopt.yml

- name: Install the package
  ansible.builtin.import_tasks: install.yml
  when: etcd_package | length > 0

- name: Find out what each host is
  ansible.builtin.import_tasks: survey.yml

- name: Open the members' ports
  ansible.builtin.include_tasks: firewalld.yml
  when: etcd_firewalld | bool and etcd_wanted_role == 'member'

- name: Manage the cluster
  module_defaults:
    etcdctl:
      variables: "{{ etcd_login }}"
  block:
    # A failure stops all hosts, so that no second member is touched.
    - name: Manage the members
      any_errors_fatal: true
      block:
        - name: Write the settings of the hosts without a running member
          ansible.builtin.import_tasks: settings.yml
          vars:
            etcd_configured: "{{ inventory_hostname }}"
          when: etcd_has_commands and not (etcd_host.has_data and etcd_host.is_running)

        - name: Create the cluster
          ansible.builtin.include_tasks: create.yml
          when: etcd_survey.is_new

        - name: Change the members and users
          ansible.builtin.include_tasks: members.yml
          when: etcd_can_query

    - name: Set up the proxies
      ansible.builtin.include_tasks: proxies.yml
      when: etcd_can_query and etcd_wanted_role == 'proxy'

- name: Set up the backups
  ansible.builtin.include_tasks: backups.yml
  when: etcd_has_commands and etcd_wanted_role == 'member'

- name: Take the backups that are due
  ansible.builtin.meta: flush_handlers

- name: Check the result
  ansible.builtin.include_tasks: verify.yml
  when: not ansible_check_mode
