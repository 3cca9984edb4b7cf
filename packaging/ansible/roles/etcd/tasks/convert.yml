---
- name: Convert {{ etcd_converted }}
  etcdctl:
    argv: [cluster, convert, "--loosen-sandbox={{ etcd_loosen_sandbox | bool | lower }}"]
  delegate_to: "{{ etcd_converted }}"
