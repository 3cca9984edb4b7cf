// Heavy clients of the other services and of plain HTTP, and those that only hold connections.
import { once } from "node:events";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { authpb, etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { framed } from "../../support/raw-grpc.ts";
import type { Load } from "./load.ts";
import { root, scratchPrefix } from "./plan.ts";

const { Put } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseKeepAlive, LeaseLeases, LeaseRevoke, LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { Alarm, Defragment, Hash, HashKV, Snapshot, Status } = services["etcdserverpb.Maintenance"];
const { MemberList } = services["etcdserverpb.Cluster"];
const auth = services["etcdserverpb.Auth"];
const health = services["grpc.health.v1.Health"];
const { Campaign, Leader, Observe, Proclaim, Resign } = services["v3electionpb.Election"];
const { Lock, Unlock } = services["v3lockpb.Lock"];

/** Random leases have larger IDs. */
const leaseId = (load: Load, n: number): bigint => BigInt(load.plan.seed) * 1_000_000n + BigInt(n + 1);

/** Resolves when the server has closed the socket. */
async function hold(socket: Socket, bytes: Buffer | string): Promise<boolean> {
  socket.resume().write(bytes);
  await once(socket, "close").catch(() => {});
  return false;
}

export const otherGroups: Readonly<Record<string, (load: Load) => void>> = {
  leases(load) {
    let granted = 0;
    load.repeat({ workers: [50, 2_000] }, async (connection) => {
      const id = leaseId(load, granted++);
      await connection.call(LeaseGrant, { id, ttl: 3n });
      await connection.call(Put, { key: Buffer.from(`${scratchPrefix}leased/${id}`), lease: id });
      if (id % 20n === 0n) return connection.call(LeaseLeases);
      return id % 2n === 0n
        ? connection.call(LeaseTimeToLive, { id, keys: true })
        : connection.call(LeaseRevoke, { id });
    });
  },
  renewals(load) {
    const id = leaseId(load, 900_000);
    const requests = Array(load.pick([100, 50_000])).fill(etcdserverpb.LeaseKeepAliveRequest.create({ id }));
    load.repeat({ workers: [4, 100] }, async (connection) => {
      void connection.call(LeaseGrant, { id, ttl: 5n });
      return connection.stream(LeaseKeepAlive, requests);
    });
  },
  locks(load) {
    const names = load.pick([1, 50]);
    load.repeat({ workers: [50, 3_000], reader: "fast" }, async (connection, worker) => {
      const lease = leaseId(load, 910_000 + worker);
      const name = Buffer.from(`${scratchPrefix}lock/${worker % names}`);
      await connection.call(LeaseGrant, { id: lease, ttl: 10n });
      await connection.call(Lock, { name, lease });
      return connection.call(Unlock, { key: Buffer.from(`${name}/${lease.toString(16)}`) });
    });
  },
  elections(load) {
    const name = Buffer.from(`${scratchPrefix}election`);
    const value = load.value(load.pick([100, 500_000]));
    load.repeat({ workers: [10, 200], reader: "fast" }, async (connection, worker) => {
      const lease = leaseId(load, 920_000 + worker);
      await connection.call(LeaseGrant, { id: lease, ttl: 10n });
      await load.write(value.length, () => connection.call(Campaign, { name, lease, value }));
      await Promise.all([connection.call(Leader, { name }), connection.call(Proclaim), connection.call(Resign)]);
      return connection.call(LeaseRevoke, { id: lease });
    });
    load.repeat({ workers: [10, 1_000] }, (connection) => connection.call(Observe, { name }));
  },
  snapshots(load) {
    load.repeat({ workers: [2, 50] }, (connection) => connection.call(Snapshot));
  },
  hashes(load) {
    load.repeat({ workers: [2, 200] }, (connection, worker) =>
      worker % 2 === 0 ? connection.call(HashKV) : connection.call(Hash),
    );
    if (load.below(3) === 0) load.repeat({ workers: [1, 10] }, (connection) => connection.call(Defragment));
  },
  statuses(load) {
    load.repeat({ workers: [100, 2_000] }, async (connection) => {
      await Promise.all([connection.call(Alarm), connection.call(MemberList), connection.call(health.Check)]);
      return connection.call(Status);
    });
    load.repeat({ workers: [10, 5_000] }, (connection) => connection.call(health.Watch));
  },
  /** Authentication is enabled in the rounds with this group. */
  logins(load) {
    const password = load.pick([root.password, "wrong"]);
    load.repeat({ workers: [50, 3_000] }, (connection) => connection.call(auth.Authenticate, { ...root, password }));
  },
  users(load) {
    load.repeat({ workers: [10, 300], reader: "fast" }, async (connection, worker) => {
      const name = `heavy-${worker}`;
      const perm = authpb.Permission.create({ key: load.value(1_000) });
      await connection.call(auth.UserAdd, { name, password: name });
      await connection.call(auth.RoleAdd, { name });
      await connection.call(auth.RoleGrantPermission, { name, perm });
      await connection.call(auth.UserGrantRole, { user: name, role: name });
      await connection.call(auth.UserChangePassword, { name, password: "new" });
      await Promise.all([connection.call(auth.UserGet, { name }), connection.call(auth.RoleGet, { role: name })]);
      await Promise.all([auth.UserList, auth.RoleList, auth.AuthStatus].map((method) => connection.call(method)));
      await connection.call(auth.UserRevokeRole, { name, role: name });
      await connection.call(auth.RoleRevokePermission, { role: name, key: perm.key });
      await connection.call(auth.RoleDelete, { role: name });
      return connection.call(auth.UserDelete, { name });
    });
  },
  v2(load) {
    const body = Buffer.from(`ttl=10&value=${"v".repeat(load.pick([100, 200_000]))}`);
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    load.repeat({ workers: [4, 200], reader: "fast", protocol: "json" }, (connection, worker) =>
      load.write(body.length, () => connection.http1(`PUT /v2/keys/heavy/${worker % 50}`, { body, headers })),
    );
    const query = load.pick(["recursive=true&sorted=true", "recursive=true&wait=true&stream=true"]);
    load.repeat({ workers: [20, 500], protocol: "json" }, (connection) =>
      connection.http1(`GET /v2/keys/heavy?${query}`),
    );
  },
  pages(load) {
    const paths = ["/metrics", "/metrics", "/proxy/metrics", "/health", "/version", "/debug/vars"];
    const protocol = load.pick(["json", "json-http2"] as const);
    load.repeat({ workers: [50, 2_000], protocol }, (connection, worker) => {
      const path = paths[worker % paths.length]!;
      if (protocol === "json") return connection.http1(`GET ${path}`);
      return connection.http2({ ":path": path }, { body: Buffer.alloc(0) });
    });
  },
  "half-sent"(load) {
    const body = framed(load.value(1_400_000)).subarray(0, load.pick([100, 1_300_000]));
    const protocol = load.pick(["grpc", "json"] as const);
    const head = "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1400000\r\n\r\n";
    const json = Buffer.from(`${head}{"key":"${"A".repeat(body.length)}`);
    load.repeat({ workers: [100, 1_000], reader: "fast", protocol }, (connection) => {
      if (protocol === "json") return hold(connection.dial("http/1.1"), json);
      return connection.http2(connection.grpcHeaders(Put.path), { body, isOpen: true });
    });
  },
  connections(load) {
    const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
    const version = "GET /version HTTP/1.1\r\nHost: localhost\r\n";
    const greeting = load.pick(["", preface, preface, version, `${version}\r\n`]);
    const isBrief = load.below(3) === 0;
    load.repeat({ workers: [2_000, 10_000], reader: "fast", protocol: "grpc" }, (connection) => {
      const socket = connection.dial(greeting === preface ? "h2" : "http/1.1");
      if (isBrief) void sleep(2_000).then(() => socket.destroy());
      return hold(socket, greeting);
    });
  },
};
