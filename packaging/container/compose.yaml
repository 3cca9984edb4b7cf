# A cluster of three members on one machine:
#
#   docker load --input dist/images/etcd-appliance_2.0.0_amd64.tar
#   docker compose --file packaging/container/compose.yaml up --detach
#   docker compose --file packaging/container/compose.yaml exec etcd1 etcdctl put greeting hello
#
# etcd1 listens on host port 2379. Anyone who can reach that port has full access: see docs/how-to/container.md.
name: etcd

x-member: &member
  image: etcd-appliance:2.0.0
  restart: unless-stopped
  read_only: true
  stop_grace_period: 30s
  healthcheck:
    test: ["CMD", "etcdctl", "endpoint", "health"]
    interval: 10s
    timeout: 5s
    start_period: 30s

x-settings: &settings
  ETCD_DATA_DIR: /var/lib/etcd
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
  ETCD_INITIAL_CLUSTER_TOKEN: etcd-cluster
  ETCD_INITIAL_CLUSTER_STATE: new

services:
  etcd1:
    <<: *member
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["etcd1:/var/lib/etcd"]
    environment:
      <<: *settings
      ETCD_NAME: etcd1
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd1:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd1:2379

  etcd2:
    <<: *member
    volumes: ["etcd2:/var/lib/etcd"]
    environment:
      <<: *settings
      ETCD_NAME: etcd2
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379

  etcd3:
    <<: *member
    volumes: ["etcd3:/var/lib/etcd"]
    environment:
      <<: *settings
      ETCD_NAME: etcd3
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd3:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd3:2379

volumes:
  etcd1:
  etcd2:
  etcd3:
