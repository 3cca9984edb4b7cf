---
- name: Open the ports in the default zone of firewalld, if it runs
  ansible.builtin.shell: |
    firewall-cmd --quiet --state || exit 0
    for port in {{ etcd_client_port | int }}/tcp {{ etcd_peer_port | int ~ "/tcp" if etcd_plain | length == 0 else "" }}; do
      for scope in "" --permanent; do
        firewall-cmd --quiet $scope --query-port=$port || firewall-cmd $scope --add-port=$port || exit 1
      done
    done
  vars:
    # Without certificates, the peer port gives all data to any host, whatever the users.
    etcd_plain: "{{ etcd_survey.members | selectattr('has_data') | rejectattr('verifies_peers') }}"
  register: etcd_opened
  changed_when: etcd_opened.stdout | length > 0
