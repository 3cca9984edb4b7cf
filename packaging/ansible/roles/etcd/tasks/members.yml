---
# Members that are down come first, since a running one is converted only while all are healthy.
- name: Start the stopped members without waiting for a quorum
  ansible.builtin.systemd:
    name: etcd
    state: started
    no_block: true
  when: etcd_adopt | bool and etcd_host.has_data and not etcd_host.is_upstream

- name: Convert the members of upstream etcd that are down
  ansible.builtin.include_tasks: convert.yml
  vars:
    etcd_converted: "{{ inventory_hostname }}"
  when: etcd_adopt | bool and etcd_host.is_upstream and not etcd_host.runs_upstream

- name: Convert those that run, one at a time
  ansible.builtin.include_tasks: convert.yml
  loop: "{{ etcd_survey.members | selectattr('runs_upstream') | map(attribute='host') }}"
  loop_control:
    loop_var: etcd_converted
  when: inventory_hostname == etcd_survey.coordinator and etcd_adopt | bool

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
    # A missing group may be a typo, and is not an empty one.
    etcd_keeps: "{{ [] if 'etcd_proxies' in groups else ['--keep-proxies'] }}"
    etcd_is_complete: "{{ etcd_survey.members | length == groups.etcd_members | length }}"
    etcd_has_admin: >-
      {{ etcd_tls.isComplete | default(etcd_found.requiresTls | default(true)
      or etcd_users.root | default({}) | length > 0 or etcd_etcdctl_environment | length > 0) }}
  block:
    # A dead member would block all other changes. A reinstalled host has left one behind under its own name.
    - name: Remove dead members whose hosts are gone, and whatever reinstalled hosts have left
      etcdctl:
        argv: "{{ ['cluster', 'remove', '--dead-only'] + item }}"
      # Members that have just started do not know yet which proxies are running.
      loop: >-
        {{ [etcd_survey.blank | difference([etcd_name]),
        ['--all-except'] + etcd_names + ['--keep-proxies']] | select }}
      register: etcd_dead
      when: etcd_survey.knows_names

    - name: Restart the members that have new settings or a new release
      ansible.builtin.include_tasks: restart-member.yml
      loop: "{{ etcd_survey.members | selectattr('has_data') | map(attribute='host') }}"
      loop_control:
        loop_var: etcd_configured
      when: not (ansible_check_mode and etcd_dead is changed)

    - name: Move the cluster to TLS
      ansible.builtin.include_tasks: tls.yml
      when: etcd_tls_move != 'none' and not (ansible_check_mode and etcd_dead is changed)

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
    - name: Find the members and proxies that are not in the inventory
      etcdctl:
        argv: "{{ ['cluster', 'remove', '--all-except'] + etcd_names + etcd_keeps }}"
      check_mode: true
      register: etcd_surplus
      when: etcd_survey.knows_names and etcd_is_complete

    - name: Check that they may be removed
      ansible.builtin.fail:
        msg: >-
          These hosts are not in the inventory, but may be running: {{ etcd_protected | sort | join(', ') }}.
          Put them back, or name them in etcd_removable or etcd_unmanaged.
      vars:
        etcd_protected: "{{ etcd_surplus.running | difference(etcd_removable) }}"
      when: etcd_surplus is changed and etcd_protected | length > 0

    - name: Remove them # noqa: no-handler
      etcdctl:
        argv: "{{ ['cluster', 'remove'] + etcd_surplus.removed }}"
      when: etcd_surplus is changed

    # Root has no password, and etcdctl uses its certificate only once TLS is required.
    - name: Postpone the users
      ansible.builtin.debug:
        msg: etcd_users is applied once the cluster requires TLS. Set etcd_tls_move to start, and later to finish.
      when: etcd_users | length > 0 and not etcd_has_admin

    - name: Set the users and roles
      etcdctl:
        argv: [auth, apply, "-"]
        input: >-
          {{ {'roles': etcd_roles, 'users': {'root': {'keepPassword': true}} | combine(etcd_users)}
          | to_json | b64encode }}
      register: etcd_auth
      when: etcd_users | length > 0 and etcd_has_admin
