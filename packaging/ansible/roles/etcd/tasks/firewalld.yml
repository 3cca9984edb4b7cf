---
- name: Open the ports in the default zone of firewalld, if it runs
  ansible.builtin.shell: |
    firewall-cmd --quiet --state || exit 0
    for port in {{ etcd_client_port | int }}/tcp {{ etcd_peer_port | int }}/tcp; do
      for scope in "" --permanent; do
        firewall-cmd --quiet $scope --query-port=$port || firewall-cmd $scope --add-port=$port || exit 1
      done
    done
  register: etcd_opened
  changed_when: etcd_opened.stdout | length > 0
