---
- name: Check that the run includes all members
  ansible.builtin.fail:
    msg: The move to TLS needs a run that reaches all members.
  when: not etcd_is_complete

# Each round but the last one serves another member, or all proxies.
- name: Take the steps
  ansible.builtin.include_tasks: tls-step.yml
  loop: "{{ ['false', 'true'][: 2 if etcd_tls_move == 'finish' and not ansible_check_mode else 1] | product(range(etcd_survey.members | length + 1)) }}"
  loop_control:
    loop_var: etcd_round

- name: Query the state of the move
  etcdctl:
    argv: [cluster, enable-tls]
  check_mode: true
  register: etcd_tls

- name: List who still connects without TLS
  ansible.builtin.debug:
    var: etcd_tls.notes
  when: not etcd_tls.isComplete
