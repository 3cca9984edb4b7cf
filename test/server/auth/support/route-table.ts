// Every HTTP route of every port, with the status for a caller without a user while authentication is enabled. A user
// without roles gets the same, unless a second status is given. Routes below /v3/ follow from the gRPC methods.
type Row = readonly [request: string, anonymous: number, withoutRoles?: number];

const monitoring: Row[] = [
  ["GET /health", 200],
  ["GET /livez", 200],
  ["GET /readyz", 200],
  ["GET /metrics", 200],
];

const profiles: Row[] = [
  ["GET /debug/pprof/", 200],
  ["GET /debug/pprof/cmdline", 200],
  ["GET /debug/pprof/heap", 200],
  ["GET /debug/pprof/profile?seconds=0", 400],
];

const client: Row[] = [
  ...monitoring,
  ...profiles,
  ["GET /version", 200],
  ["GET /debug/vars", 200],
  ["GET /cluster", 200],
  ["GET /appliance/conditions", 200],
  ["GET /appliance/integrity", 200],
  ["POST /appliance/certificate", 404],
  ["POST /v3", 307],
  ["POST /v3/kv/range", 400, 403],
  ["POST /v3beta/kv/range", 400, 403],
  ["POST /v3alpha/kv/range", 404],
  // The v2 API has its own users, who are enabled too. Its role "guest" has no permissions.
  ["GET /v2/keys/secret", 401],
  ["DELETE /v2/keys/secret", 401],
  ["GET /v2/auth/enable", 200],
  ["DELETE /v2/auth/enable", 401],
  ["GET /v2/auth/users", 401],
  ["GET /v2/auth/roles", 401],
  ["GET /v2/members", 200],
  ["POST /v2/members", 401],
  ["GET /v2/machines", 200],
  ["GET /v2/stats/self", 200],
  ["GET /console", 307],
  ["GET /console/", 200],
  // Only `etcdctl console` has a login form.
  ["GET /console/login", 404],
  ["GET /console/api/host", 200],
  ["GET /console/api/health", 200],
  ["GET /console/api/members", 400, 200],
  ["GET /console/api/certificates", 400, 200],
  ["GET /console/api/proxies", 400, 403],
  ["GET /console/api/backups", 400, 403],
  ["POST /console/api/doctor", 400, 200],
  // The request of this test has no limit. test/console/backend/member.test.ts checks the permissions.
  ["POST /console/api/leases", 400],
  ["POST /console/api/writers", 400, 403],
];

/** These requests claim to come from a member. Raft and the leases are upstream's routes, which have no user. */
const peer: Row[] = [
  ["POST /raft", 400],
  ["GET /raft/probing", 200],
  ["POST /raft/snapshot", 400],
  ["GET /raft/stream/message/1", 404],
  ["GET /version", 200],
  ["GET /members", 200],
  ["GET /members/hashkv", 400],
  ["POST /members/promote/1", 500],
  ["POST /leases", 400],
  ["POST /leases/internal", 400],
  ["GET /downgrade/enabled", 200],
  ["GET /appliance/state", 200],
  ["GET /appliance/proxies", 200],
  ["GET /appliance/tls", 200],
  ["POST /appliance/leases", 400],
  ["GET /appliance/data", 200],
  ["POST /appliance/data", 200],
  ["GET /appliance/ca", 404],
  ["GET /appliance/store", 403],
];

const proxyOwn: Row[] = [...monitoring, ["GET /appliance/conditions", 200], ["GET /v2/config/local/proxy", 200]];

const grpcProxy: Row[] = [
  ["GET /health", 200],
  ["GET /metrics", 200],
  ["GET /proxy/health", 200],
  ["GET /proxy/metrics", 200],
  ...profiles,
];

export const routeTable = {
  client,
  metrics: monitoring,
  peer,
  proxy: [...client, ...proxyOwn],
  proxyMetrics: proxyOwn,
  grpcProxy,
  grpcProxyMetrics: grpcProxy,
};
