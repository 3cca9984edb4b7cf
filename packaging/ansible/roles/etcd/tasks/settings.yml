---
# The service reads /etc/default/etcd after /etc/etcd/etcd.conf, which etcdctl writes. Invalid settings never reach the
# file, where they would stop every member at its next start.
- name: Write the settings to /etc/default/etcd
  ansible.builtin.blockinfile:
    path: /etc/default/etcd
    block: "# Variables of etcd_settings.\n{{ lookup('ansible.builtin.template', 'variables.j2') }}"
    create: true
    group: etcd
    mode: "0640"
    validate: etcdctl cluster check-settings %s
  vars:
    etcd_variables: "{{ etcd_settings }}"
    etcd_booleans: ["true", "false"]
  no_log: true
  register: etcd_written
  ignore_errors: true
  when: etcd_has_commands

- name: Show why the settings were not written
  ansible.builtin.fail:
    msg: "{{ etcd_written.msg }}"
  any_errors_fatal: true
  when: etcd_written is failed
