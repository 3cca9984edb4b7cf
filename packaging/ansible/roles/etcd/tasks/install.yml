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

# The file comes from the control node, and the host does not have the key of a repository.
- name: Install the rpm
  ansible.builtin.dnf:
    name: /var/cache/etcd-package.rpm
    disable_gpg_check: true
  register: etcd_rpm
  when: etcd_package.endswith('.rpm') and not (ansible_check_mode and etcd_copy is changed)

# dnf reports no change for an older rpm, where apt fails.
- name: Check that the rpm is the installed one # noqa: command-instead-of-module
  ansible.builtin.shell: |
    rpm --quiet --query "$(rpm --query --package /var/cache/etcd-package.rpm)" && exit 0
    echo "A later version is already installed. Go back by hand, as the manual's how-to/upgrade.md describes." >&2
    exit 1
  changed_when: false
  when: etcd_package.endswith('.rpm')
