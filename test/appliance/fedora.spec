# A package of upstream etcd laid out as Fedora's is: names, directorys, settings, account and scriptlets. Packed by
# scripts/test-appliance, with the programs of Debian's package in the directory _programs.
Name:           etcd
Version:        3.5.14
Release:        1
Summary:        Upstream etcd as Fedora installs it
License:        Apache-2.0
AutoReqProv:    no

%description
To be replaced by another package.

%install
install -D -m 0755 %{_programs}/etcd %{buildroot}/usr/bin/etcd
install -D -m 0755 %{_programs}/etcdctl %{buildroot}/usr/bin/etcdctl
install -d -m 0755 %{buildroot}/var/lib/etcd %{buildroot}/etc/etcd %{buildroot}/usr/lib/systemd/system
cat >%{buildroot}/etc/etcd/etcd.conf <<'CONF'
#[Member]
ETCD_DATA_DIR="/var/lib/etcd/default.etcd"
ETCD_LISTEN_CLIENT_URLS="http://localhost:2379"
ETCD_NAME="default"
#
#[Clustering]
ETCD_ADVERTISE_CLIENT_URLS="http://localhost:2379"
CONF
cat >%{buildroot}/usr/lib/systemd/system/etcd.service <<'UNIT'
[Unit]
Description=Etcd Server
After=network-online.target
Wants=network-online.target

[Service]
Type=notify
WorkingDirectory=/var/lib/etcd/
EnvironmentFile=-/etc/etcd/etcd.conf
User=etcd
ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd"
Restart=on-failure
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
UNIT

%pre
getent group etcd >/dev/null || groupadd -r etcd
getent passwd etcd >/dev/null || useradd -r -g etcd -d /var/lib/etcd -s /sbin/nologin -c "etcd user" etcd

%preun
if [ "$1" -eq 0 ]; then systemctl --no-reload disable --now etcd.service || :; fi

%files
%config(noreplace) /etc/etcd
/usr/bin/etcd
/usr/bin/etcdctl
%dir %attr(-,etcd,etcd) /var/lib/etcd
/usr/lib/systemd/system/etcd.service
