---
- name: Start the members and proxies that are stopped
  ansible.builtin.systemd:
    name: etcd
    state: started
    enabled: true
  when: etcd_host.has_data or etcd_host.role == 'proxy'

- name: Change the cluster
  when: inventory_hostname == etcd_survey.coordinator
  vars:
    etcd_names: "{{ etcd_survey.names.split(',') | select }}"
  block:
    # A dead member would block all other changes. A reinstalled host has left one behind under its own name.
    - name: Remove dead members and proxies whose hosts are gone or reinstalled
      etcdctl:
        argv: "{{ ['cluster', 'remove', '--dead-only', '--all-except', etcd_name] + etcd_names | difference(etcd_survey.blank) }}"
      register: etcd_dead
      when: etcd_survey.knows_names

    - name: Restart the members that have new settings or a new release
      ansible.builtin.include_tasks: restart-member.yml
      loop: "{{ etcd_survey.members | selectattr('has_data') | map(attribute='host') }}"
      loop_control:
        loop_var: etcd_member_host
      when: not (ansible_check_mode and etcd_dead is changed)

    - name: Find the members to add
      etcdctl:
        argv: "{{ ['cluster', 'grow', etcd_survey.members | map(attribute='operand') | join(',')] + etcd_port_flags }}"
      check_mode: true
      register: etcd_growth
      when: not (ansible_check_mode and etcd_dead is changed)

    - name: Add the members
      ansible.builtin.include_tasks: add-member.yml
      loop: "{{ etcd_survey.members | selectattr('name', 'in', etcd_growth.added | default([])) }}"
      loop_control:
        loop_var: etcd_member
        label: "{{ etcd_member.name }}"
      when: not ansible_check_mode

    # The member that replaces a running one may be missing from this run.
    - name: Remove the members and proxies that are not in the inventory
      etcdctl:
        argv: "{{ ['cluster', 'remove', '--all-except'] + etcd_names }}"
      when: etcd_survey.knows_names and etcd_survey.members | length == groups.etcd_members | length

    - name: Set the users and roles
      etcdctl:
        argv: [auth, apply, "-"]
        input: "{{ {'roles': etcd_roles, 'users': {'root': {}} | combine(etcd_users)} | to_json | b64encode }}"
      when: etcd_users | length > 0
