---
# Installing a package restarts no member or proxy.
- name: Copy the package
  ansible.builtin.copy:
    src: "{{ etcd_package }}"
    dest: /var/cache/etcd-package{{ etcd_package | splitext | last }}
    mode: "0644"
  diff: false
  register: etcd_copy

- name: Install the deb
  ansible.builtin.apt:
    deb: /var/cache/etcd-package.deb
  register: etcd_deb
  when: not etcd_package.endswith('.rpm') and not (ansible_check_mode and etcd_copy is changed)

# The file comes from the control node, and releases are not signed.
- name: Install the rpm
  ansible.builtin.dnf:
    name: /var/cache/etcd-package.rpm
    disable_gpg_check: true
  register: etcd_rpm
  when: etcd_package.endswith('.rpm') and not (ansible_check_mode and etcd_copy is changed)
