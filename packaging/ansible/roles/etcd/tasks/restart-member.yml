---
# A loop within one task would go on to the next member after a failure.
- name: Restart if needed {{ etcd_member_host }}
  etcdctl:
    argv: [cluster, restart, --when-safe, --if-changed]
  delegate_to: "{{ etcd_member_host }}"
