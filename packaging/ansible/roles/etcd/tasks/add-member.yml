---
- name: Add {{ etcd_member.name }}
  vars:
    etcd_grow: "{{ ['cluster', 'grow', etcd_member.operand, '--out', etcd_join_dir] + etcd_port_flags }}"
  block:
    - name: Add a learner for {{ etcd_member.name }}
      etcdctl:
        argv: "{{ etcd_grow + ['--no-wait'] }}"
      register: etcd_learner

    - name: Set up {{ etcd_member.name }}
      ansible.builtin.include_tasks: join.yml
      vars:
        etcd_joining: "{{ etcd_member }}"
      when: etcd_learner is changed or not etcd_member.has_data

    - name: Promote {{ etcd_member.name }}
      etcdctl:
        argv: "{{ etcd_grow }}"
