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

# A restore of an earlier backup would turn authentication off, or lack the users of an adopted cluster.
- name: Back up the first users
  ansible.builtin.debug:
    msg: The existing backups are from before the users.
  vars:
    etcd_auth_steps: "{{ hostvars[etcd_survey.coordinator or inventory_hostname].etcd_auth.steps | default([]) }}"
  when:
    - etcd_backup_enabled | bool
    - "'enable authentication' in etcd_auth_steps or (etcd_tls_move == 'finish' and etcd_auth_steps | length > 0)"
  changed_when: true
  notify: Make a backup
