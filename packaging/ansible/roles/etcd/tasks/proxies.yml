---
- name: List the proxies of the cluster
  etcdctl:
    argv: [cluster, proxies]
  delegate_to: "{{ etcd_survey.coordinator }}"
  run_once: true
  register: etcd_listed

- name: Add a proxy that is new, reinstalled or revoked, or has another user
  vars:
    etcd_known: "{{ etcd_listed.proxies | selectattr('name', '==', etcd_name) }}"
  when: >-
    etcd_host.role == 'none' or etcd_known | length == 0
    or etcd_host_user not in [none, etcd_known[0].hostUser or '']
  block:
    - name: Write the join file of the proxy
      etcdctl:
        argv:
          - cluster
          - add-proxy
          - "{{ etcd_host.operand }}"
          - --out={{ etcd_join_dir }}
          - --host-user={{ etcd_host_user or '' }}
          - "{{ etcd_port_flags[0] }}"
      delegate_to: "{{ etcd_survey.coordinator }}"
      # The commands take turns with the CA's lock.
      throttle: 4
      register: etcd_issued

    - name: Set up the proxy
      ansible.builtin.include_tasks: join.yml
      vars:
        etcd_joining: "{{ etcd_host }}"
      when: not ansible_check_mode

- name: Restart the proxies that have new settings or a new release
  etcdctl:
    argv: [cluster, restart, --when-safe, --if-changed]
  register: etcd_restarted
  when: etcd_host.role == 'proxy'

# A proxy starts even if it cannot reach the cluster.
- name: Wait until the members have heard from the proxy
  etcdctl:
    argv: [cluster, proxies]
  delegate_to: "{{ etcd_survey.coordinator }}"
  throttle: 4
  register: etcd_heard
  until: etcd_name in etcd_heard.proxies | default([]) | selectattr('isConnected') | map(attribute='name')
  retries: 15
  delay: 2
  when: not ansible_check_mode and (etcd_issued is not skipped or etcd_restarted is changed)
