import assert from "node:assert/strict";
import { test } from "node:test";
import { createCondition, type Finding } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { parseMetrics } from "../server-metrics.ts";
import { examineServer } from "./examine.ts";
import { examineCluster } from "./examine-cluster.ts";
import type { ClusterFacts, HashFacts, ServerFacts } from "./facts.ts";

const { AlarmMember, AlarmType, Member, StatusResponse } = etcdserverpb;
const now = new Date("2030-06-15T00:00:00Z");

function server(facts: Partial<ServerFacts> = {}, status: Partial<etcdserverpb.StatusResponse> = {}): ServerFacts {
  return {
    endpoint: "127.0.0.1:2379",
    isEncrypted: false,
    status: StatusResponse.create({ leader: 1n, version: "3.5.17", dbSize: 20_000, ...status }),
    isProxy: false,
    memberId: undefined,
    failure: undefined,
    silence: undefined,
    readFailure: undefined,
    members: undefined,
    conditions: [],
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
    hashes: undefined,
    ...facts,
  };
}

function leaderless(memberId: bigint): ServerFacts {
  return server({ memberId, readFailure: "no leader" }, { leader: 0n, errors: ["etcdserver: no leader"] });
}

/** Severity and text of findings other than "fine". */
function issues(findings: readonly Finding[]): string[] {
  return findings.filter(({ severity }) => severity !== "fine").map(({ severity, text }) => `${severity}: ${text}`);
}

test("a healthy cluster of three has no findings", () => {
  assert.deepEqual(issues(examineCluster(cluster())), []);
  assert.deepEqual(issues(examineServer(server(), cluster())), []);
});

test("every finding that is not fine says what to do", () => {
  const bad = cluster({ members: members("a", ""), servers: [leaderless(1n)] });
  const findings = [...examineCluster(bad), ...examineServer(server({ status: undefined }), cluster())];
  for (const { severity, remedy } of findings) {
    assert.ok(severity === "fine" || (remedy ?? "") !== "");
  }
});

test("an alarm and a server that does not respond are problems", () => {
  const alarms = [AlarmMember.create({ memberId: 2n, alarm: AlarmType.NOSPACE })];
  assert.deepEqual(issues(examineCluster(cluster({ alarms }))), [
    "problem: the database of b has reached its quota: the cluster rejects writes",
  ]);
  const dead = server({ status: undefined, metrics: undefined, failure: "context deadline exceeded" });
  assert.deepEqual(issues(examineServer(dead, cluster())), ["problem: does not respond: context deadline exceeded"]);
});

test("an even number of members, and a member that never started, cause warnings", () => {
  assert.deepEqual(issues(examineCluster(cluster({ members: members("a", "b", "c", "") }))), [
    "warning: 4 voting members tolerate 1 failure, no more than 3 would",
    "warning: member 4 () was added and never started",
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
  const ends = (day: string) =>
    issues(examineServer(server({ certificateEnd: new Date(`${day}T12:00:00Z`) }), cluster()));
  assert.deepEqual(ends("2031-01-01"), []);
  assert.deepEqual(ends("2030-06-20"), ["warning: the certificate expires in 5 days, on 2030-06-20"]);
  assert.deepEqual(ends("2030-06-10"), ["problem: the certificate expired on 2030-06-10"]);
});

test("plain connections cause a warning unless everything is on one machine", () => {
  const plain = "warning: traffic is not encrypted, including passwords";
  assert.deepEqual(issues(examineServer(server({ endpoint: "http://10.0.0.1:2379" }), cluster())), [plain]);
  const secure = server({ endpoint: "10.0.0.1:2379", isEncrypted: true });
  assert.deepEqual(issues(examineServer(secure, cluster())), []);
});

test("slow disks, full databases and many open files cause warnings", () => {
  const metrics = parseMetrics(`etcd_disk_wal_fsync_duration_seconds_bucket{le="0.064"} 100
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 100
etcd_server_quota_backend_bytes 1000
process_open_fds 900
process_max_fds 1000
`);
  assert.deepEqual(issues(examineServer(server({ metrics }, { dbSize: 900 }), cluster())), [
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

test("a recovery is advised only if no majority runs and no member has a leader", () => {
  const examine = (...servers: ServerFacts[]) => examineCluster(cluster({ servers }))[0]!;
  const lost = examine(leaderless(1n));
  assert.equal(lost.text, "no quorum: no leader; no response from b, c");
  assert.match(lost.remedy!, /cluster recover/);
  const silent = server({ status: undefined, metrics: undefined, readFailure: "timeout" });
  const others = [
    examine(leaderless(1n), leaderless(2n)),
    examine(leaderless(1n), server({ memberId: 2n })),
    examine(server({ memberId: 1n, readFailure: "timeout" })),
    examine(silent),
    examine({ ...leaderless(1n), memberId: undefined, isProxy: true }, silent),
  ];
  assert.deepEqual(
    others.map(({ code }) => code),
    ["quorum-lost", "quorum-ok", "quorum-unknown", "quorum-unknown", "quorum-unknown"],
  );
  for (const { remedy = "" } of others) assert.doesNotMatch(remedy, /recover|restore/);
});

test("an isolated member is reported once, and the members that miss it are not blamed", () => {
  const missing = server({ memberId: 2n, conditions: [createCondition("peers-unreachable", "b", { peers: ["a"] })] });
  const facts = cluster({ servers: [leaderless(1n), missing] });
  assert.deepEqual(issues(facts.servers.flatMap((one) => examineServer(one, facts))), [
    "problem: has no leader: it is cut off from the other members, which have a quorum",
  ]);
  assert.deepEqual(issues(examineServer(missing, cluster())), ["warning: cannot reach a"]);
});

test("a full disk is not reported as an alarm", () => {
  const facts = { conditions: [createCondition("disk-full", "a")], readFailure: "timeout" };
  const full = server(facts, { errors: ["memberID:1 alarm:NOSPACE"] });
  assert.deepEqual(issues(examineServer(full, cluster())), ["problem: its disk is full, so it rejects writes"]);
});

function hashesOf(values: readonly number[], compacted: readonly number[] = []): HashFacts {
  const hashes = values.map((hash, n) => ({
    memberId: BigInt(n + 1),
    endpoint: "abc"[n]!,
    hash: { value: hash, compactRevision: compacted[n] ?? 0 },
  }));
  return { revision: 9, hashes };
}

test("a hash is blamed only if a majority with the same compact revision has another", () => {
  const examine = (hashes: HashFacts) =>
    examineCluster(cluster({ hashes })).flatMap(({ code, about }) =>
      code!.startsWith("hash") ? `${code} ${about}` : [],
    );
  assert.deepEqual(examine(hashesOf([1, 1, 1])), ["hashes-ok cluster"]);
  assert.deepEqual(examine(hashesOf([2, 1, 1])), ["hash-mismatch a"]);
  assert.deepEqual(examine(hashesOf([2, 1, 1], [5])), ["hashes-unknown cluster"]);
  assert.deepEqual(examine(hashesOf([2, 1])), ["hashes-disputed cluster"]);
  assert.deepEqual(examine(hashesOf([1, 2, 3])), ["hashes-disputed cluster"]);
});

test("a CORRUPT alarm may simply be disarmed only if all members agree and are intact", () => {
  const alarms = [AlarmMember.create({ alarm: AlarmType.CORRUPT })];
  const examine = (facts: Partial<ClusterFacts>) =>
    examineCluster(cluster({ alarms, ...facts })).find(({ code }) => code === "alarm-corrupt")!;
  const hashes = hashesOf([1, 1, 1]);
  assert.equal(examine({ hashes }).text, "a CORRUPT alarm is raised: the cluster rejects writes");
  assert.equal(examine({ hashes }).remedy, "all members have the same data: run etcdctl alarm disarm");
  assert.match(examine({ hashes: hashesOf([1, 1]) }).remedy!, /but c could not be compared/);
  const servers = [server({ conditions: [createCondition("data-damaged", "a", { detail: "", remedy: "" })] })];
  for (const facts of [{}, { hashes: hashesOf([1, 1, 2]) }, { hashes, servers }]) {
    assert.match(examine(facts).remedy!, /^first fix/);
  }
});

test("the clients that use most of a short memory budget are named, the largest first", () => {
  const metrics = parseMetrics(`etcd_client_memory_budget_bytes 67108864
etcd_client_memory_largest_bytes{client="[::1]"} 1048576
etcd_client_memory_largest_bytes{client="10.0.0.7"} 41943040`);
  const found = examineServer(server({ metrics }), cluster()).find(({ code }) => code === "client-memory-high");
  assert.deepEqual(found?.params?.clients, ["10.0.0.7", "[::1]"]);
  assert.match(found.text, /half of their 67 MB .*: 10\.0\.0\.7 \(42 MB\), \[::1\]/);
});

test("a member that waits for a CPU more than a quarter of the time is reported", () => {
  const examine = (ratio: number) => {
    const metrics = parseMetrics(`etcd_server_cpu_wait_ratio ${ratio}`);
    return examineServer(server({ metrics }), cluster()).find(({ code }) => code === "cpu-wait-high")?.text;
  };
  assert.deepEqual([examine(0.25), examine(0.7)], [undefined, "waited for a CPU during 70% of the last minute"]);
});

test("slow fsyncs are not blamed on the disk while the member waits for a CPU", () => {
  const advise = (ratio: number) => {
    const buckets = ["0.128", "+Inf"].map((bound) => `etcd_disk_wal_fsync_duration_seconds_bucket{le="${bound}"} 500`);
    const count = "etcd_disk_wal_fsync_duration_seconds_count 500";
    const metrics = parseMetrics([`etcd_server_cpu_wait_ratio ${ratio}`, count, ...buckets].join("\n"));
    return examineServer(server({ metrics }), cluster()).find(({ code }) => code === "wal-fsync-slow")!.remedy!;
  };
  assert.match(advise(0), /use a faster disk/);
  assert.match(advise(0.7), /first fix its wait for a CPU/);
});

test("missing compaction is reported unless a member or a client compacts, or no member tells", () => {
  const setup = { autoCompaction: { mode: "periodic", retention: "0" } as const, isOpen: false };
  const isReported = (...servers: ServerFacts[]) =>
    examineCluster(cluster({ servers })).some(({ code }) => code === "compaction-missing");
  assert.equal(isReported(server({ setup }), server()), true);
  assert.equal(isReported(server()), false);
  assert.equal(
    isReported(
      server({ setup }),
      server({ setup: { ...setup, autoCompaction: { mode: "periodic", retention: "24h0m0s" } } }),
    ),
    false,
  );
  assert.equal(isReported(server({ setup, metrics: parseMetrics("etcd_debugging_mvcc_compact_revision 7\n") })), false);
});

test("a member that admits anybody is reported, also if doctor reaches it on loopback", () => {
  const list = (isOpen: boolean) =>
    issues(
      examineServer(
        server({ setup: { autoCompaction: { mode: "periodic", retention: "24h0m0s" }, isOpen } }),
        cluster(),
      ),
    );
  assert.match(list(true).join(), /^warning: any host that reaches it/);
  assert.deepEqual(list(false), []);
});
