---
# The cluster begins with one member. The others join it like any later one.
- name: Check that no cluster exists
  ansible.builtin.assert:
    that:
      - etcd_survey.members | length == groups.etcd_members | length
      - etcd_host.role in ['none', 'unknown']
    fail_msg: >-
      No member in this run has data, but a member is missing from the run or this host is already set up.
      Include all members. If their data is lost, restore a backup as the manual describes.
      If this member has never run, start it with systemctl start etcd.
    quiet: true

# The recommended settings are operands, because etcd_backup_enabled decides about the backups.
- name: Create the CA and the first member
  etcdctl:
    argv: "{{ ['init', '--tls', '--cluster', etcd_host.operand, '--name', etcd_name, '--data-dir', etcd_data_dir] + etcd_port_flags + etcd_recommended }}"
  vars:
    etcd_recommended: [--recommended=false, ETCD_AUTO_COMPACTION_RETENTION=24h, ETCD_READABLE_JOURNAL=true]
  when: etcd_has_commands and inventory_hostname == etcd_survey.coordinator

- name: Start the first member
  ansible.builtin.systemd:
    name: etcd
    state: started
    enabled: true
  when: etcd_has_commands and inventory_hostname == etcd_survey.coordinator
