---
# The service reads /etc/default/etcd after /etc/etcd/etcd.conf, which etcdctl writes. Invalid settings never reach the
# file, where they would stop every member at its next start.
- name: Write the settings to /etc/default/etcd
  ansible.builtin.blockinfile:
    path: /etc/default/etcd
    block: "{{ hostvars[etcd_configured].etcd_settings_block }}"
    create: true
    group: etcd
    mode: "0640"
    validate: env PATH=/usr/bin:/usr/local/bin:/bin etcdctl cluster check-settings %s
  delegate_to: "{{ etcd_configured }}"
  no_log: true
  register: etcd_written
  ignore_errors: true

- name: Show why the settings were not written
  ansible.builtin.fail:
    msg: "{{ etcd_written.msg }}"
  when: etcd_written is failed
