---
# A run that changes nothing checks this too, so a failure of an earlier run is not forgotten.
- name: Ask doctor about this host
  etcdctl:
    argv: [doctor, "--backup={{ etcd_backup_settings.ETCD_BACKUP_DIRECTORY | default('') }}"]
    variables: "{{ etcd_login }}"
  register: etcd_doctor

- name: Check the role, the cluster and the administrator's login
  ansible.builtin.fail:
    msg: "{% for one in etcd_faults %}{{ one.about }}: {{ one.text }}; {{ one.remedy }}. {% endfor %}"
  vars:
    etcd_faults: "{{ etcd_doctor.findings | selectattr('code', 'in', etcd_fatal_findings) }}"
  when: etcd_faults | length > 0

# The systemd module would not show why the backup has failed.
- name: Make a backup, as there is no recent one # noqa: command-instead-of-module
  ansible.builtin.shell: systemctl start etcd-backup || { journalctl --unit etcd-backup --lines 8 --output cat; exit 1; }
  throttle: 1
  changed_when: true
  vars:
    etcd_codes: "{{ etcd_doctor.findings | map(attribute='code') }}"
  when:
    - etcd_wanted_role == 'member' and etcd_backup_enabled | bool
    - "'backup-recent' not in etcd_codes or 'backup-copy-failed' in etcd_codes"
