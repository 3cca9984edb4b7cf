// `etcd grpc-proxy`: the command line as data. The code is loaded when it runs.
import type { Command, Flag } from "../../platform/cli/index.ts";

const clusterFlags: readonly Flag[] = [
  {
    name: "endpoints",
    kind: "strings",
    initial: "127.0.0.1:2379",
    help: "members of the cluster, separated by commas",
  },
  {
    name: "endpoints-auto-sync-interval",
    kind: "duration",
    help: "how often the members are looked up in the cluster (0: never)",
  },
  { name: "discovery-srv", kind: "string", help: "domain whose SRV records name the members" },
  { name: "discovery-srv-name", kind: "string", help: "suffix of the service in these records" },
  { name: "insecure-discovery", kind: "bool", help: "accept members without TLS from these records" },
  { name: "cacert", kind: "string", help: "authorities that the members' certificates must be of" },
  { name: "cert", kind: "string", help: "certificate of the proxy for members; without a CN" },
  { name: "key", kind: "string", help: "private key of this certificate" },
  {
    name: "user",
    kind: "string",
    help: "user for what the proxy itself asks the cluster; clients do not get this user's rights",
  },
  { name: "password-file", kind: "string", help: "file with the password of this user" },
  { name: "insecure-skip-tls-verify", kind: "bool", help: "accept any certificate of members (for tests only)" },
  { name: "dial-keepalive-time", kind: "duration", help: "time between pings to members, at least 10s (0: 10s)" },
  { name: "dial-keepalive-timeout", kind: "duration", initial: "20s", help: "time for the answer to a ping" },
  { name: "permit-without-stream", kind: "bool", help: "ping members without calls under way, too" },
  { name: "max-send-bytes", kind: "int", initial: "1572864", help: "largest request to the cluster" },
  { name: "max-recv-bytes", kind: "int", initial: "2147483647", help: "largest answer of the cluster" },
];

const listenerFlags: readonly Flag[] = [
  { name: "listen-addr", kind: "string", initial: "127.0.0.1:23790", help: "where to accept clients, as host:port" },
  { name: "metrics-addr", kind: "string", help: "URL for metrics and health on an address of their own" },
  { name: "cert-file", kind: "string", help: "certificate of the proxy for clients" },
  { name: "key-file", kind: "string", help: "private key of this certificate" },
  { name: "trusted-ca-file", kind: "string", help: "authorities of clients, which then need a certificate" },
  { name: "client-crl-file", kind: "string", help: "list of revoked client certificates" },
  { name: "auto-tls", kind: "bool", help: "serve clients with a self-made certificate" },
  { name: "self-signed-cert-validity", kind: "uint", initial: "1", help: "years for which it is valid" },
  { name: "data-dir", kind: "string", initial: "default.proxy", help: "folder for it" },
  { name: "listen-cipher-suites", kind: "strings", help: "TLS 1.2 cipher suites for clients, separated by commas" },
  {
    name: "tls-min-version",
    kind: "string",
    initial: "TLS1.2",
    help: "oldest TLS version for clients: TLS1.2 or TLS1.3",
    choices: ["TLS1.2", "TLS1.3"],
  },
  {
    name: "tls-max-version",
    kind: "string",
    help: "newest TLS version for clients: TLS1.2 or TLS1.3",
    choices: ["TLS1.2", "TLS1.3"],
  },
  {
    name: "max-concurrent-streams",
    kind: "uint",
    initial: "4294967295",
    help: "calls that a client may have under way on one connection",
  },
  { name: "grpc-keepalive-min-time", kind: "duration", initial: "5s", help: "shortest time between pings of a client" },
  {
    name: "grpc-keepalive-interval",
    kind: "duration",
    initial: "2h",
    help: "time after which a silent client gets a ping (0: never)",
  },
  { name: "grpc-keepalive-timeout", kind: "duration", initial: "20s", help: "time for its answer (0: no limit)" },
];

const serviceFlags: readonly Flag[] = [
  { name: "namespace", kind: "string", help: "prefix of all keys, which clients do not see" },
  {
    name: "advertise-client-url",
    kind: "string",
    initial: "127.0.0.1:23790",
    help: "address of this proxy in member lists (empty: clients see the cluster's members)",
  },
  { name: "resolver-prefix", kind: "string", help: "prefix of the keys with which a group of proxies is registered" },
  { name: "resolver-ttl", kind: "int", help: "seconds after which a proxy that has vanished leaves the group" },
  {
    name: "experimental-serializable-ordering",
    kind: "bool",
    help: "serializable reads never go back to an earlier revision",
  },
  {
    name: "experimental-leasing-prefix",
    kind: "string",
    help: "prefix of the keys with which proxies own keys to answer reads alone",
  },
  { name: "enable-pprof", kind: "bool", help: "serve profiles below /debug/pprof/" },
  { name: "debug", kind: "bool", help: "log more" },
  { name: "experimental-enable-grpc-logging", kind: "bool", help: "log all requests and answers" },
];

export const grpcProxy: Command = {
  name: "grpc-proxy",
  short: "Serves a cluster's gRPC API to many clients",
  commands: [
    {
      name: "start",
      short: "Starts the gRPC proxy",
      flags: [...clusterFlags, ...listenerFlags, ...serviceFlags],
      load: async () => (await import("./start.ts")).start,
    },
  ],
};
