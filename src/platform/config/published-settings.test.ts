// Settings from widely used distributions and guides, without their TLS files. All of them start upstream etcd. Here,
// none may stop a start, and a warning names those without effect.
import assert from "node:assert/strict";
import { test } from "node:test";
import { checkSettings } from "./index.ts";

interface Setup {
  readonly argv?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly file?: string;
  /** Settings that cause a warning. */
  readonly noEffect?: readonly string[];
}

const setups: Readonly<Record<string, Setup>> = {
  "every key of upstream's sample file, with its empty values": {
    noEffect: ["logger"],
    file: `
name: 'default'
data-dir:
wal-dir:
snapshot-count: 10000
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 0
listen-peer-urls: http://localhost:2380
listen-client-urls: http://localhost:2379
max-snapshots: 5
max-wals: 5
cors:
initial-advertise-peer-urls: http://localhost:2380
advertise-client-urls: http://localhost:2379
discovery:
discovery-fallback: 'proxy'
discovery-proxy:
discovery-srv:
initial-cluster:
initial-cluster-token: 'etcd-cluster'
initial-cluster-state: 'new'
strict-reconfig-check: false
enable-v2: true
enable-pprof: true
proxy: 'off'
proxy-failure-wait: 5000
proxy-refresh-interval: 30000
proxy-dial-timeout: 1000
proxy-write-timeout: 5000
proxy-read-timeout: 0
client-transport-security:
  cert-file:
  key-file:
  client-cert-auth: false
  trusted-ca-file:
  auto-tls: false
peer-transport-security:
  cert-file:
  key-file:
  client-cert-auth: false
  trusted-ca-file:
  auto-tls: false
self-signed-cert-validity: 1
debug: false
log-level: debug
log-package-levels:
logger: capnslog
log-outputs: [stderr]
force-new-cluster: false
auto-compaction-mode: periodic
auto-compaction-retention: "1"
cipher-suites: [
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
]
tls-min-version: 'TLS1.2'
tls-max-version: 'TLS1.3'
`,
  },
  "k3s and RKE2": {
    file: `
advertise-client-urls: http://192.168.56.10:2379
data-dir: /var/lib/rancher/k3s/server/db/etcd
election-timeout: 5000
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
heartbeat-interval: 500
initial-advertise-peer-urls: http://192.168.56.10:2380
initial-cluster: server-1=http://192.168.56.10:2380
initial-cluster-state: new
listen-client-http-urls: http://127.0.0.1:2382
listen-client-urls: http://127.0.0.1:2379,http://192.168.56.10:2379
listen-metrics-urls: http://127.0.0.1:2381
listen-peer-urls: http://127.0.0.1:2380,http://192.168.56.10:2380
log-outputs:
- stderr
logger: zap
name: server-1
snapshot-count: 10000
socket-options:
  reuse-address: true
  reuse-port: true
`,
  },
  kubeadm: {
    argv: `--advertise-client-urls=http://10.0.0.1:2379 --data-dir=/var/lib/etcd
      --experimental-initial-corrupt-check=true --experimental-watch-progress-notify-interval=5s
      --initial-advertise-peer-urls=http://10.0.0.1:2380 --initial-cluster=m1=http://10.0.0.1:2380
      --listen-client-urls=http://127.0.0.1:2379,http://10.0.0.1:2379
      --listen-metrics-urls=http://127.0.0.1:2381 --listen-peer-urls=http://10.0.0.1:2380
      --name=m1 --snapshot-count=10000`,
  },
  OpenShift: {
    argv: `--logger=zap --log-level=info --snapshot-count=10000 --metrics=extensive
      --experimental-initial-corrupt-check=true --initial-advertise-peer-urls=http://10.0.0.1:2380
      --listen-client-urls=http://0.0.0.0:2379,unix://10.0.0.1:0
      --listen-peer-urls=http://0.0.0.0:2380 --listen-metrics-urls=http://0.0.0.0:9978`,
    env: {
      ETCD_NAME: "m1",
      ETCD_ADVERTISE_CLIENT_URLS: "http://10.0.0.1:2379",
      ETCD_INITIAL_CLUSTER: "m1=http://10.0.0.1:2380",
      ETCD_INITIAL_CLUSTER_STATE: "existing",
      ETCD_DATA_DIR: "/var/lib/etcd",
      ETCD_QUOTA_BACKEND_BYTES: "8589934592",
      ETCD_ENABLE_PPROF: "true",
      ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: "5s",
      ETCD_EXPERIMENTAL_WARNING_APPLY_DURATION: "200ms",
      ETCD_SOCKET_REUSE_ADDRESS: "true",
      ETCD_TLS_MIN_VERSION: "TLS1.2",
    },
  },
  "guides to Patroni": {
    env: {
      ETCD_NAME: "etcd1",
      ETCD_LISTEN_CLIENT_URLS: "http://192.168.0.50:2379,http://127.0.0.1:2379",
      ETCD_ADVERTISE_CLIENT_URLS: "http://192.168.0.50:2379",
      ETCD_LISTEN_PEER_URLS: "http://192.168.0.50:2380",
      ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://192.168.0.50:2380",
      ETCD_INITIAL_CLUSTER_TOKEN: "pg-cluster",
      ETCD_INITIAL_CLUSTER: "etcd1=http://192.168.0.50:2380",
      ETCD_INITIAL_CLUSTER_STATE: "new",
      ETCD_ELECTION_TIMEOUT: "10000",
      ETCD_HEARTBEAT_INTERVAL: "2000",
      ETCD_INITIAL_ELECTION_TICK_ADVANCE: "false",
      ETCD_ENABLE_V2: "true",
      ETCD_STRICT_RECONFIG_CHECK: "True",
      ETCD_PROXY: "off",
    },
  },
  "Bitnami's image": {
    env: {
      ETCD_NAME: "etcd-0",
      ETCD_DATA_DIR: "/bitnami/etcd/data",
      ETCD_ADVERTISE_CLIENT_URLS: "http://etcd-0:2379",
      ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://etcd-0:2380",
      ETCD_INITIAL_CLUSTER: "etcd-0=http://etcd-0:2380",
      ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379",
      ETCD_LISTEN_PEER_URLS: "http://0.0.0.0:2380",
      ETCD_LOG_LEVEL: "Info",
      ETCD_AUTH_TOKEN: "simple",
      ETCD_TRUSTED_CA_FILE: "",
    },
  },
  "flags that a script has left empty": {
    argv: `--listen-peer-urls= --listen-client-urls= --initial-advertise-peer-urls= --proxy=
      --advertise-client-urls= --discovery-fallback= --log-level=Debug`,
  },
};

for (const [name, { argv = "", env = {}, file, noEffect = [] }] of Object.entries(setups)) {
  test(`a member starts with the settings of: ${name}`, async () => {
    const flags = argv.split(/\s+/).filter((flag) => flag !== "");
    const { errors, warnings } = await checkSettings({
      argv: file === undefined ? flags : ["--config-file=etcd.yml", ...flags],
      env,
      readFile: async () => Buffer.from(file ?? ""),
    });
    assert.deepEqual(errors, []);
    assert.deepEqual(warnings.map(({ fields }) => fields.setting).sort(), noEffect);
    for (const { message } of warnings) assert.match(message, /^a setting has no effect here: /);
  });
}

test("a negative duration, which upstream etcd accepts, causes a warning with its meaning", async () => {
  const argv = ["--backend-batch-interval=-1s", "--corrupt-check-time=-1s"];
  const { errors, warnings } = await checkSettings({ argv, env: {}, readFile: async () => Buffer.alloc(0) });
  assert.deepEqual(errors, []);
  assert.deepEqual(warnings.map(({ message }) => message).sort(), [
    "a negative duration is treated as 0",
    "a negative duration is treated as 1s",
  ]);
});
