// `etcd grpc-proxy`: the command and its flags. The implementation is loaded lazily.
import type { Command, Flag } from "../../platform/cli/index.ts";

const clusterFlags: readonly Flag[] = [
  {
    name: "endpoints",
    kind: "strings",
    initial: "127.0.0.1:2379",
    help: "comma-separated endpoints of the cluster",
  },
  {
    name: "endpoints-auto-sync-interval",
    kind: "duration",
    help: "interval for syncing the endpoints with the cluster's member list (0: disabled)",
  },
  { name: "discovery-srv", kind: "string", help: "domain to query for SRV records of the cluster's endpoints" },
  { name: "discovery-srv-name", kind: "string", help: "service name suffix for SRV discovery" },
  { name: "insecure-discovery", kind: "bool", help: "accept SRV records of endpoints without TLS" },
  { name: "cacert", kind: "string", help: "CA bundle for verifying the members' certificates" },
  { name: "cert", kind: "string", help: "client certificate that the proxy presents to members; must not have a CN" },
  { name: "key", kind: "string", help: "private key for --cert" },
  {
    name: "user",
    kind: "string",
    help: "user for the proxy's own requests to the cluster; clients do not inherit its permissions",
  },
  { name: "password-file", kind: "string", help: "file containing the password for --user" },
  {
    name: "insecure-skip-tls-verify",
    kind: "bool",
    help: "skip verification of the members' certificates (for testing only)",
  },
  {
    name: "dial-keepalive-time",
    kind: "duration",
    help: "time for which a member may be silent before --dial-keepalive-timeout begins",
  },
  {
    name: "dial-keepalive-timeout",
    kind: "duration",
    initial: "20s",
    help: "timeout for a keepalive ping to a member",
  },
  {
    name: "permit-without-stream",
    kind: "bool",
    help: "check members even without active calls; the proxy always does",
  },
  {
    name: "max-send-bytes",
    kind: "int",
    isSize: true,
    initial: "1572864",
    help: "maximum size in bytes of a request to the cluster",
  },
  {
    name: "max-recv-bytes",
    kind: "int",
    isSize: true,
    initial: "2147483647",
    help: "maximum size in bytes of a response from the cluster",
  },
];

const listenerFlags: readonly Flag[] = [
  {
    name: "listen-addr",
    kind: "string",
    initial: "127.0.0.1:23790",
    help: "address to listen on for clients, as host:port",
  },
  { name: "metrics-addr", kind: "string", help: "URL of a separate listener for metrics and health checks" },
  { name: "cert-file", kind: "string", help: "server certificate that the proxy presents to clients" },
  { name: "key-file", kind: "string", help: "private key for --cert-file" },
  {
    name: "trusted-ca-file",
    kind: "string",
    help: "CA bundle for verifying clients; makes client certificates mandatory",
  },
  { name: "client-crl-file", kind: "string", help: "CRL file for client certificates" },
  { name: "auto-tls", kind: "bool", help: "serve clients with a self-signed certificate" },
  {
    name: "self-signed-cert-validity",
    kind: "uint",
    initial: "1",
    help: "validity of the self-signed certificate, in years",
  },
  { name: "data-dir", kind: "string", initial: "default.proxy", help: "directory for the self-signed certificate" },
  { name: "listen-cipher-suites", kind: "strings", help: "comma-separated TLS 1.2 cipher suites for clients" },
  {
    name: "tls-min-version",
    kind: "string",
    initial: "TLS1.2",
    help: "minimum TLS version for clients: TLS1.2 or TLS1.3",
    choices: ["TLS1.2", "TLS1.3"],
  },
  {
    name: "tls-max-version",
    kind: "string",
    help: "maximum TLS version for clients: TLS1.2 or TLS1.3",
    choices: ["TLS1.2", "TLS1.3"],
  },
  {
    name: "client-memory-bytes",
    kind: "uint",
    isSize: true,
    help: "memory for the connections, requests and responses of all clients; 0 derives it from the memory limit",
  },
  {
    name: "max-concurrent-streams",
    kind: "uint",
    initial: "4294967295",
    help: "maximum concurrent streams on one client connection",
  },
  {
    name: "grpc-keepalive-min-time",
    kind: "duration",
    initial: "5s",
    help: "minimum interval between a client's keepalive pings",
  },
  {
    name: "grpc-keepalive-interval",
    kind: "duration",
    initial: "2h",
    help: "idle time after which the proxy pings a client (0: disabled)",
  },
  {
    name: "grpc-keepalive-timeout",
    kind: "duration",
    initial: "20s",
    help: "timeout for a keepalive ping to a client (0: no timeout)",
  },
];

const serviceFlags: readonly Flag[] = [
  { name: "namespace", kind: "string", help: "prefix added to all keys, hidden from clients" },
  {
    name: "advertise-client-url",
    kind: "string",
    initial: "127.0.0.1:23790",
    help: "address of this proxy in member lists; follows --listen-addr unless set (empty: clients see the members)",
  },
  { name: "resolver-prefix", kind: "string", help: "key prefix under which a group of proxies registers" },
  { name: "resolver-ttl", kind: "int", help: "TTL in seconds of the proxy's registration" },
  {
    name: "experimental-serializable-ordering",
    kind: "bool",
    help: "keep serializable reads from going back to an earlier revision; the proxy always does",
  },
  {
    name: "experimental-leasing-prefix",
    kind: "string",
    help: "key prefix for ownership records, which let proxies serve reads locally",
  },
  { name: "enable-pprof", kind: "bool", help: "serve profiles under /debug/pprof/" },
  { name: "debug", kind: "bool", help: "enable debug logging" },
  { name: "experimental-enable-grpc-logging", kind: "bool", help: "log all requests and responses" },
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
