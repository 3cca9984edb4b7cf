---
galaxy_info:
  author: etcd-appliance
  description: Installs and manages an etcd cluster with TLS, users, backups and proxies
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
    - name: EL
      versions: [all]
dependencies: []
