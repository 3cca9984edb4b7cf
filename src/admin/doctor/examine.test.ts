import assert from "node:assert/strict";
import { test } from "node:test";
import type { Finding } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { parseMetrics } from "../server-metrics.ts";
import type { ClusterFacts, ServerFacts } from "./examine.ts";
import { examineCluster, examineServer } from "./examine.ts";

const { AlarmMember, AlarmType, Member, StatusResponse } = etcdserverpb;
const now = new Date("2030-06-15T00:00:00Z");

function server(facts: Partial<ServerFacts> = {}, status: Partial<etcdserverpb.StatusResponse> = {}): ServerFacts {
  return {
    endpoint: "127.0.0.1:2379",
    isEncrypted: false,
    status: StatusResponse.create({ leader: 1n, version: "3.5.17", dbSize: 20_000, ...status }),
    failure: undefined,
    metrics: parseMetrics("process_open_fds 10\nprocess_max_fds 1024\n"),
    clockAheadMs: 0,
    certificateEnd: undefined,
    ...facts,
  };
}

function members(...names: string[]): etcdserverpb.Member[] {
  return names.map((name, n) => Member.create({ id: BigInt(n + 1), name }));
}

function cluster(facts: Partial<ClusterFacts> = {}): ClusterFacts {
  return {
    now,
    servers: [server(), server(), server()],
    members: members("a", "b", "c"),
    alarms: [],
    quorumFailure: undefined,
    ...facts,
  };
}

/** Severity and text of findings other than "fine". */
function issues(findings: readonly Finding[]): string[] {
  return findings.filter(({ severity }) => severity !== "fine").map(({ severity, text }) => `${severity}: ${text}`);
}

test("a healthy cluster of three has no findings", () => {
  assert.deepEqual(issues(examineCluster(cluster())), []);
  assert.deepEqual(issues(examineServer(server(), now)), []);
});

test("every finding that is not fine says what to do", () => {
  const bad = cluster({ members: members("a", ""), quorumFailure: "context deadline exceeded" });
  const findings = [...examineCluster(bad), ...examineServer(server({ status: undefined }), now)];
  for (const { severity, remedy } of findings) {
    assert.ok(severity === "fine" || (remedy ?? "") !== "");
  }
});

test("no quorum, an alarm and a server that does not respond are problems", () => {
  assert.deepEqual(issues(examineCluster(cluster({ quorumFailure: "no leader" }))), ["problem: no quorum: no leader"]);
  const alarms = [AlarmMember.create({ memberId: 0xan, alarm: AlarmType.NOSPACE })];
  assert.deepEqual(issues(examineCluster(cluster({ alarms }))), [
    "problem: member a is out of space: the cluster rejects writes",
  ]);
  const dead = server({ status: undefined, failure: "context deadline exceeded" });
  assert.deepEqual(issues(examineServer(dead, now)), ["problem: does not respond: context deadline exceeded"]);
});

test("an even number of members, and a member that never started, cause warnings", () => {
  assert.deepEqual(issues(examineCluster(cluster({ members: members("a", "b", "c", "") }))), [
    "warning: 4 voting members tolerate 1 failure, no more than 3 would",
    "warning: member 4 () was added and never started",
    "note: 1 of 4 members were not queried",
  ]);
});

test("different versions are normal during an upgrade", () => {
  const of = (...versions: string[]) => cluster({ servers: versions.map((version) => server({}, { version })) });
  assert.deepEqual(issues(examineCluster(of("3.5.1", "3.5.1", "3.6.0"))), [
    "warning: members run different versions: 3.5.1, 3.6.0",
  ]);
  assert.deepEqual(issues(examineCluster(of("3.4.1", "3.5.1", "3.6.0"))), [
    "warning: members run different versions: 3.4.1, 3.5.1, 3.6.0",
  ]);
});

test("clocks that differ by seconds cause a warning", () => {
  const servers = [server(), server({ endpoint: "b:2379", clockAheadMs: -4_200 }), server()];
  assert.deepEqual(issues(examineCluster(cluster({ servers }))), [
    "warning: the clock of b:2379 is 4.2 s behind this machine's",
  ]);
});

test("certificates cause a warning before they expire", () => {
  const ends = (day: string) => issues(examineServer(server({ certificateEnd: new Date(`${day}T12:00:00Z`) }), now));
  assert.deepEqual(ends("2031-01-01"), []);
  assert.deepEqual(ends("2030-06-20"), ["warning: the certificate expires in 5 days, on 2030-06-20"]);
  assert.deepEqual(ends("2030-06-10"), ["problem: the certificate expired on 2030-06-10"]);
});

test("plain connections cause a warning unless everything is on one machine", () => {
  const plain = "warning: traffic is not encrypted, including passwords";
  assert.deepEqual(issues(examineServer(server({ endpoint: "http://10.0.0.1:2379" }), now)), [plain]);
  const secure = server({ endpoint: "10.0.0.1:2379", isEncrypted: true });
  assert.deepEqual(issues(examineServer(secure, now)), []);
});

test("slow disks, full databases and many open files cause warnings", () => {
  const metrics = parseMetrics(`etcd_disk_wal_fsync_duration_seconds_bucket{le="0.064"} 100
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 100
etcd_server_quota_backend_bytes 1000
process_open_fds 900
process_max_fds 1000
`);
  assert.deepEqual(issues(examineServer(server({ metrics }, { dbSize: 900 }), now)), [
    "warning: the database uses 900 B of its 1.0 kB quota",
    "warning: WAL fsync p99 is 64 ms; it should be below 10 ms",
    "warning: 900 of 1000 file descriptors are in use",
  ]);
});

test("endpoints of several clusters are the first finding", () => {
  const { ResponseHeader } = etcdserverpb;
  const of = (clusterId: bigint) => server({}, { header: ResponseHeader.create({ clusterId }) });
  const findings = issues(examineCluster(cluster({ servers: [of(10n), of(11n), of(10n)] })));
  assert.match(findings[0]!, /^problem: these endpoints belong to 2 different clusters: a at /);
});

test("a lost quorum names the members that do not respond", () => {
  const listed = ["a", "b"].map((name) => Member.create({ name, clientUrls: [`http://${name}:2379`] }));
  const servers = [server({ endpoint: "http://a:2379" }), server({ endpoint: "http://b:2379", status: undefined })];
  const found = issues(examineCluster(cluster({ members: listed, servers, quorumFailure: "no leader" })));
  assert.equal(found[0], "problem: no quorum: no leader; no response from b");
});

test("the clients that use most of a short memory budget are named, the largest first", () => {
  const metrics = parseMetrics(`etcd_client_memory_budget_bytes 67108864
etcd_client_memory_largest_bytes{client="[::1]"} 1048576
etcd_client_memory_largest_bytes{client="10.0.0.7"} 41943040`);
  const found = examineServer(server({ metrics }), now).find(({ code }) => code === "client-memory-high");
  assert.deepEqual(found?.params?.clients, ["10.0.0.7", "[::1]"]);
  assert.match(found.text, /half of their 67 MB .*: 10\.0\.0\.7 \(42 MB\), \[::1\]/);
});
