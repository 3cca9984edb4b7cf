---
- name: Ask etcdctl about this host
  etcdctl:
    argv: [cluster, host]
  register: etcd_found
  when: etcd_has_commands

- name: Check that the host keeps its role and name
  ansible.builtin.assert:
    that:
      - etcd_found.role == etcd_wanted_role
      - etcd_found.name == etcd_name
    fail_msg: >-
      This host is set up as the {{ etcd_found.role | default('') }} {{ etcd_found.name | default('') }}.
      Correct its group or etcd_name, or remove it from the cluster and delete its settings and data.
    quiet: true
  # Under its present name it is not in the inventory, and would be removed.
  any_errors_fatal: true
  when: etcd_found.role | default('none') != 'none'

- name: Describe this host to the others
  ansible.builtin.set_fact:
    etcd_host:
      host: "{{ inventory_hostname }}"
      name: "{{ etcd_name }}"
      operand: "{{ etcd_name }}={{ etcd_address }}"
      data_dir: "{{ etcd_data_dir }}"
      wanted: "{{ etcd_wanted_role }}"
      role: "{{ etcd_found.role | default('unknown') }}"
      has_data: "{{ etcd_found.hasData | default(false) }}"
      verifies_peers: "{{ etcd_found.verifiesPeers | default(false) }}"
      is_upstream: "{{ etcd_found.isUpstream | default(false) }}"
      runs_upstream: "{{ etcd_found.runsUpstream | default(false) }}"
      is_running: "{{ etcd_found.service.isRunning | default(false) }}"
      cluster: "cluster {{ etcd_found.clusterId | default('unknown') }}"
      member: "member {{ etcd_found.memberId | default('unknown') }}"

- name: Format the settings
  ansible.builtin.set_fact:
    etcd_settings_block: "# Variables of etcd_settings.\n{{ lookup('ansible.builtin.template', 'variables.j2') }}"
  vars:
    etcd_variables: "{{ etcd_settings }}"
    etcd_booleans: ["true", "false"]
  no_log: true

- name: Combine the descriptions
  ansible.builtin.set_fact:
    etcd_survey:
      hosts: "{{ etcd_reached }}"
      members: "{{ etcd_reached_members }}"
      # Commands for the whole cluster run on this host.
      coordinator: "{{ (etcd_running + etcd_with_data + etcd_reached_members) | map(attribute='host') | first | default('') }}"
      is_running: "{{ etcd_running | length > 0 }}"
      is_new: "{{ etcd_with_data | length == 0 }}"
      blank: "{{ etcd_reached | selectattr('role', '==', 'none') | map(attribute='name') }}"
      # This includes the hosts that are unreachable or outside of --limit.
      names: >-
        {% for host in groups.etcd_members + groups.etcd_proxies | default([]) -%}
        {{ hostvars[host].etcd_host.name | default(hostvars[host].etcd_name) | default(host) }},{% endfor -%}
        {{ etcd_unmanaged | join(',') }}
      # If etcd_name is set, it may depend on facts or play variables, which those hosts lack.
      knows_names: >-
        {{ etcd_reached | map(attribute='name') | list == ansible_play_hosts
        or etcd_reached | length == (groups.etcd_members + groups.etcd_proxies | default([])) | length }}
  vars:
    etcd_reached: "{{ ansible_play_hosts | map('extract', hostvars, 'etcd_host') }}"
    etcd_reached_members: "{{ etcd_reached | selectattr('wanted', '==', 'member') }}"
    etcd_with_data: "{{ etcd_reached_members | selectattr('has_data') }}"
    etcd_running: "{{ etcd_with_data | selectattr('is_running') }}"
  run_once: true

# Single members that started with default settings all have the same IDs.
- name: Check that the members belong to one cluster
  ansible.builtin.fail:
    msg: >-
      The hosts have data of different clusters:
      {% for host in etcd_identified %}{{ host.name }} is {{ host.member }} of {{ host.cluster }}. {% endfor %}
      Find out which cluster has your data. Then remove the other hosts from the inventory, or reinstall them.
  vars:
    etcd_identified: "{{ etcd_survey.members | rejectattr('cluster', '==', 'cluster unknown') }}"
  any_errors_fatal: true
  run_once: true
  when: >-
    etcd_identified | map(attribute='cluster') | unique | length > 1
    or etcd_identified | map(attribute='member') | unique | length < etcd_identified | length
