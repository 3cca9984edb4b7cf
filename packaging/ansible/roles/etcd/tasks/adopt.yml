---
# The running program is searched for upstream's module path, because a package may have replaced its file.
- name: Look for a running upstream etcd
  ansible.builtin.shell: |
    program="/proc/$(systemctl show --property MainPID --value etcd)/exe"
    grep -qas go.etcd.io/bbolt "$program" && ! grep -qas NODE_OPTIONS "$program"
  register: etcd_upstream
  check_mode: false
  changed_when: false
  failed_when: false

- name: Check that upstream etcd may be replaced
  ansible.builtin.fail:
    msg: This host runs upstream etcd. Read the manual's how-to/migrate.md, and set etcd_adopt to true.
  any_errors_fatal: true
  when: etcd_upstream.rc == 0 and not etcd_adopt | bool
