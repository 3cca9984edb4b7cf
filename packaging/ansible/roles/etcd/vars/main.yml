---
# Join files contain private keys, so they stay in memory.
etcd_join_dir: /run/etcd-ansible
etcd_port_flags: ["--client-port={{ etcd_client_port }}", "--peer-port={{ etcd_peer_port }}"]
etcd_wanted_role: "{{ 'member' if 'etcd_members' in group_names else 'proxy' }}"

# Check mode installs no package and creates no cluster, so it cannot predict the tasks that need them.
etcd_has_commands: "{{ not (ansible_check_mode and (etcd_copy is changed or etcd_deb is changed or etcd_rpm is changed)) }}"
etcd_can_query: "{{ not ansible_check_mode or etcd_survey.is_running }}"

etcd_login: "{{ etcd_etcdctl_environment | to_json | b64encode if etcd_etcdctl_environment else '' }}"
etcd_fatal_findings:
  - role-differs
  - cluster-differs
  - proxy-cluster-differs
  - proxy-no-members
  - admin-locked-out
  - quorum-lost
  - quorum-unknown
  - settings-unstartable
