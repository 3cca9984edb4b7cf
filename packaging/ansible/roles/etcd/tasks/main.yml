---
- name: Check the inventory
  ansible.builtin.assert:
    that: ('etcd_members' in group_names) != ('etcd_proxies' in group_names)
    fail_msg: A host must be in exactly one of the groups etcd_members and etcd_proxies.
    quiet: true

- name: Install the package
  ansible.builtin.import_tasks: install.yml
  when: etcd_package | length > 0

- name: Write the settings
  ansible.builtin.import_tasks: settings.yml

- name: Find out what each host is
  ansible.builtin.import_tasks: survey.yml

# A failure stops all hosts, so that no second member is touched.
- name: Manage the cluster
  any_errors_fatal: true
  block:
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
