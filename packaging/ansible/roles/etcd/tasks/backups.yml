---
- name: Write the settings of the backups
  ansible.builtin.blockinfile:
    path: /etc/etcd/backup.conf
    block: "# Variables of etcd_backup_settings.\n{{ lookup('ansible.builtin.template', 'variables.j2') }}"
    group: etcd
    mode: "0640"
  vars:
    etcd_variables: "{{ etcd_backup_settings }}"
    etcd_booleans: ["yes", "no"]
  no_log: true
  notify: Backups changed

- name: Schedule the backups
  ansible.builtin.systemd:
    name: etcd-backup.timer
    state: "{{ 'started' if etcd_backup_enabled | bool else 'stopped' }}"
    enabled: "{{ etcd_backup_enabled }}"
  notify: Backups changed
