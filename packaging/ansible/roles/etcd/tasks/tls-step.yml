---
- name: Continue the move to TLS
  etcdctl:
    argv: [cluster, enable-tls, "--finish={{ etcd_round[0] }}", --no-wait, --out, "{{ etcd_join_dir }}"]
  register: etcd_tls_step
  when: etcd_round[1] == 0 or (etcd_tls_step.awaited | default([]) | length > 0 and not ansible_check_mode)

- name: Change the hosts that the move waits for
  when: etcd_tls_step.awaited | default([]) | length > 0 and not ansible_check_mode
  block:
    - name: Use their join files
      ansible.builtin.include_tasks: join.yml
      loop: "{{ etcd_survey.hosts | selectattr('name', 'in', etcd_tls_step.awaited) }}"
      loop_control:
        loop_var: etcd_joining
        label: "{{ etcd_joining.name }}"

    - name: Check that no proxy is left behind
      ansible.builtin.fail:
        msg: These proxies are not in this run; their join files are in {{ etcd_join_dir }}. {{ etcd_absent | join(', ') }}
      vars:
        etcd_absent: "{{ etcd_tls_step.awaited | difference(etcd_survey.hosts | map(attribute='name')) }}"
      when: etcd_absent | length > 0
