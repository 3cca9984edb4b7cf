---
- name: Use the join file
  block:
    - name: Read the join file
      ansible.builtin.slurp:
        src: "{{ etcd_join_dir }}/{{ etcd_joining.name }}.join"
      delegate_to: "{{ etcd_survey.coordinator }}"
      no_log: true
      register: etcd_join_file

    - name: Set up the host from its join file
      etcdctl:
        argv: [init, --from, /dev/stdin, --data-dir, "{{ etcd_joining.data_dir }}", --wait, 5m]
        input: "{{ etcd_join_file.content }}"
      delegate_to: "{{ etcd_joining.host }}"
  always:
    - name: Delete the join file and the other copies of its keys
      ansible.builtin.command:
        argv:
          - rm
          - -rf
          - "{{ etcd_join_dir }}/{{ etcd_joining.name }}.join"
          - /etc/etcd/ca/members/{{ etcd_joining.name }}/pki
          - /etc/etcd/ca/proxies/{{ etcd_joining.name }}/pki
      changed_when: true
      delegate_to: "{{ etcd_survey.coordinator }}"
