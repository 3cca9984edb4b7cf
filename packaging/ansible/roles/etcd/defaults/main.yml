---
# The path of the deb or rpm on the control node. If it is empty, the package must already be installed.
etcd_package: ""

# The host's name in the cluster, and the address at which the other hosts reach it.
etcd_name: "{{ inventory_hostname }}"
etcd_address: "{{ ansible_host | default(inventory_hostname) }}"

# These apply only when a host is set up. The ports are the same on all hosts.
etcd_data_dir: /var/lib/etcd/default
etcd_client_port: 2379
etcd_peer_port: 2380

# Further variables of etcd.conf(5), such as ETCD_QUOTA_BACKEND_BYTES. A change restarts the member or proxy.
etcd_settings: {}

# The two sections of the file for "etcdctl auth apply". With any user, authentication is enabled.
etcd_users: {}
etcd_roles: {}

# Daily backups on a member's host, with these variables of etcd-backup(8).
etcd_backup_enabled: true
etcd_backup_settings: {}

# Members and proxies that the role leaves alone, although they are not in the inventory.
etcd_unmanaged: []

# Running members and proxies to remove and revoke once they are not in the inventory. Any other one stops the run.
etcd_removable: []

# The user that programs on a proxy's host act as, without a password. "" is no user, and null changes nothing.
etcd_host_user: null

# Allows replacing a running upstream etcd, whose data is imported.
etcd_adopt: false

# Consents to the drop-ins with which "etcdctl cluster convert" gives a unit more rights.
etcd_loosen_sandbox: false

# Opens the client port on a member's host, if firewalld runs there, and the peer port if it requires certificates.
etcd_firewalld: false

# For a cluster without TLS: "start" adds TLS, and "finish" also shuts out the clients that do not use it.
etcd_tls_move: none

# Variables for etcdctl, such as ETCDCTL_USER, while the members have no admin identity.
etcd_etcdctl_environment: {}
