#!/bin/sh
# Installed at the path of Bitnami's health check: compose files and charts call it. It connects as that one does: to the
# first advertised client URL, as root if there is a password, and with the member's certificate. ETCDCTL_* variables
# take precedence.
set -eu

# The value of a variable, or the contents of the file that <variable>_FILE names, without what editors add.
read_setting() {
  if [ -z "$2" ]; then
    printf '%s' "$1"
    return
  fi
  LC_ALL=C tr -d '\r\000' <"$2" | LC_ALL=C sed "1s/^$(printf '\357\273\277')//; 1s/^$(printf '\377\376')//"
}

urls=$(read_setting "${ETCD_ADVERTISE_CLIENT_URLS:-${ETCD_CFG_ADVERTISE_CLIENT_URLS:-}}" "${ETCD_ADVERTISE_CLIENT_URLS_FILE:-}")
password=$(read_setting "${ETCD_ROOT_PASSWORD:-}" "${ETCD_ROOT_PASSWORD_FILE:-}")
url=${urls%%,*}
export ETCDCTL_ENDPOINTS="${ETCDCTL_ENDPOINTS:-${url:-http://127.0.0.1:2379}}"
if [ -n "$password" ] && [ -z "${ETCDCTL_USER:-}" ]; then
  export ETCDCTL_USER=root ETCDCTL_PASSWORD="$password"
fi

case $url in https:* | unixs:*)
  cert=${ETCD_CERT_FILE:-${ETCD_CFG_CLIENT_CERT_FILE:-}}
  key=${ETCD_KEY_FILE:-${ETCD_CFG_CLIENT_KEY_FILE:-}}
  ca=${ETCDCTL_CACERT:-${ETCD_TRUSTED_CA_FILE:-${ETCD_CFG_CLIENT_TRUSTED_CA_FILE:-}}}
  if [ -n "$cert" ] && [ -z "${ETCDCTL_CERT:-}" ]; then
    export ETCDCTL_CERT="${ETCD_CLIENT_CERT_FILE:-$cert}" ETCDCTL_KEY="${ETCD_CLIENT_KEY_FILE:-$key}"
  fi
  # Without a CA file, as with ETCD_AUTO_TLS, there is nothing to verify the member with.
  if [ -n "$ca" ]; then export ETCDCTL_CACERT="$ca"; else export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true; fi
  ;;
esac
exec /usr/local/bin/etcdctl endpoint health
