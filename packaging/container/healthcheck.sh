#!/bin/sh
# Installed at the path of Bitnami's health check: compose files and charts call it.
exec /usr/local/bin/etcdctl endpoint health --command-timeout=5s
