---
- name: Manage an etcd cluster and its proxies
  hosts: etcd_members:etcd_proxies
  become: true
  gather_facts: false
  roles:
    - etcd
