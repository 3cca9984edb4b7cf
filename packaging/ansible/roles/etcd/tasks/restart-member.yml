---
# A member gets new settings only now, so that at most one has settings that it has never started with.
- name: Read the settings of {{ etcd_configured }}
  ansible.builtin.shell: test ! -e /etc/default/etcd || base64 /etc/default/etcd
  delegate_to: "{{ etcd_configured }}"
  register: etcd_former
  check_mode: false
  changed_when: false
  no_log: true

- name: Change {{ etcd_configured }}
  delegate_to: "{{ etcd_configured }}"
  block:
    - name: Write the settings of the member
      ansible.builtin.import_tasks: settings.yml

    - name: Restart if needed {{ etcd_configured }}
      etcdctl:
        argv: [cluster, restart, --when-safe, --if-changed]
  rescue:
    - name: Put the former settings back # noqa: no-handler
      ansible.builtin.copy:
        content: "{{ etcd_former.stdout_lines | join | b64decode }}"
        dest: /etc/default/etcd
        mode: "0640"
      no_log: true
      when: etcd_written is changed

    - name: Start the member with them # noqa: no-handler command-instead-of-module
      ansible.builtin.shell: systemctl is-active --quiet etcd || systemctl restart etcd
      changed_when: true
      when: etcd_written is changed

    - name: Stop before the next member
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result.msg }}"
