---
- name: Restart the recorder of changes
  ansible.builtin.systemd:
    name: etcd-backup-changes
    state: "{{ 'restarted' if etcd_backup_enabled | bool else 'stopped' }}"
  listen: Backups changed

# This tests the new settings, and gives the recorder a backup to continue from.
- name: Make a backup
  ansible.builtin.systemd:
    name: etcd-backup
    state: started
  throttle: 1
  when: etcd_backup_enabled | bool
  listen: Backups changed
