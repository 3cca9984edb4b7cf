// Findings of etcdctl's doctor in clusters of processes: a healthy one, and everything that can be wrong.
import assert from "node:assert/strict";
import { utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { type CertificateFiles, RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { etcdVersion } from "../../../src/platform/base/index.ts";
import { Operator } from "../../admin/cluster/cluster-command.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { applianceMinor, waitForClusterVersion } from "../../support/cluster/versions.ts";
import { divergeBackend } from "../../support/data-faults.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { requireUpstreamMinor, upstreamMinor, upstreamVersion } from "../../support/upstream.ts";
import { etcdctlOf } from "./session.ts";

interface Finding {
  readonly severity: "fine" | "note" | "warning" | "problem";
  readonly about: string;
  readonly text: string;
  readonly remedy?: string;
}

interface Diagnosis {
  readonly exit: number | string;
  readonly findings: readonly Finding[];
}

async function diagnose(endpoints: readonly string[], flags: readonly string[]): Promise<Diagnosis> {
  const args = ["doctor", `--endpoints=${endpoints.join(",")}`, "-w", "json", ...flags];
  const { stdout, stderr, exit } = await etcdctlOf.appliance(args, {});
  assert.equal(stderr, "");
  const findings: readonly Finding[] = JSON.parse(stdout);
  for (const { severity, text, remedy } of findings) {
    assert.equal(remedy === undefined, severity === "fine", `a finding says what to do: ${text}`);
  }
  return { exit, findings };
}

/**
 * `problem cluster: text`, of everything that is not fine. The speed of the disks depends on the machine and is not
 * tested.
 */
function faults({ findings }: Diagnosis): string[] {
  return findings
    .filter(
      ({ severity, text }) => severity !== "fine" && !/^(WAL fsync|backend commit) p99 |^waited for a CPU/.test(text),
    )
    .map(({ severity, about, text }) => `${severity} ${about}: ${text}`);
}
const noBackup = "note backups: none found on this machine";
const compacting = ["--auto-compaction-retention=24h"];
const hourMs = 3_600 * 1_000;
const daySeconds = 24 * 3_600;
const appliance = { kind: "appliance" } as const;

test("the doctor finds a healthy cluster, and reports on its backups", async (t) => {
  const directory = await temporaryDirectory(t);
  await Cluster.with({ members: [appliance, appliance, appliance], args: compacting }, async (cluster) => {
    const unknown = await diagnose(cluster.endpoints, []);
    assert.deepEqual(faults(unknown), [noBackup]);
    assert.equal(unknown.exit, 0);
    const output = unknown.findings.map(({ text }) => text);
    for (const text of [
      "the cluster has a quorum, and all queried members follow the same leader",
      "3 voting members tolerate 1 failure",
      "no alarm is raised",
      "clocks agree, to the second",
    ]) {
      assert.ok(output.includes(text), text);
    }
    assert.equal(output.filter((text) => text.startsWith("WAL fsync p99 is")).length, 3);

    const none = await diagnose(cluster.endpoints, [`--backup=${directory}`]);
    assert.deepEqual(faults(none), [`problem backups: there is no snapshot file at ${directory}`]);
    assert.equal(none.exit, 1);
    const file = join(directory, "snapshot.db");
    await writeFile(file, "");
    const unverified = `warning backups: the newest, ${file}, is not verified: it is not a snapshot of etcd`;
    assert.deepEqual(faults(await diagnose(cluster.endpoints, [`--backup=${directory}`])), [unverified]);
    const twoDaysAgo = new Date(Date.now() - 48 * hourMs);
    await utimes(file, twoDaysAgo, twoDaysAgo);
    const old = await diagnose(cluster.endpoints, [`--backup=${directory}`]);
    assert.deepEqual(faults(old), [`warning backups: the newest, ${file}, is 48 hours old`, unverified]);
    assert.equal(old.exit, 0);
  });
});

test("the doctor finds missing members and a lost quorum", async () => {
  await Cluster.with({ members: [appliance, appliance, appliance], args: compacting }, async (cluster) => {
    const { endpoints } = cluster;
    const [first, second, third] = cluster.members;
    const quick = ["--command-timeout=1s"];
    await third!.stop();
    await cluster.leader();
    const silent = (endpoint: string) =>
      `problem ${endpoint}: does not respond: context deadline exceeded (nothing listens at this address)`;
    const one = await diagnose(endpoints, quick);
    assert.deepEqual(faults(one), [silent(third!.endpoint), noBackup]);
    assert.equal(one.exit, 1);
    // Members are found through any of them, and those that were not queried are reported.
    assert.deepEqual(faults(await diagnose([first!.endpoint], [...quick, "--cluster"])).sort(), [
      noBackup,
      silent(`http://${third!.endpoint}`),
    ]);
    const reports = (code: string) =>
      eventually(code, async () => (await first!.get("/appliance/conditions"))?.body.includes(code));
    await reports("peers-unreachable");
    const alone = await diagnose([first!.endpoint], quick);
    assert.deepEqual(faults(alone), [
      `warning ${first!.endpoint}: cannot reach m3`,
      "note cluster: 2 of 3 members were not queried",
      noBackup,
    ]);

    await second!.stop();
    await reports("server-no-leader");
    const two = await diagnose(endpoints, quick);
    assert.equal(two.exit, 1);
    assert.deepEqual(
      faults(two).filter((fault) => fault.startsWith("problem") && !fault.includes("no leader")),
      [
        "problem cluster: no quorum: context deadline exceeded; no response from m2, m3",
        silent(second!.endpoint),
        silent(third!.endpoint),
      ],
    );
  });
});

test("the doctor compares all members during a CORRUPT alarm, and the metric follows the alarm", async () => {
  await Cluster.with({ members: [appliance, appliance] }, async ({ members: [first] }) => {
    const gauge = async () =>
      /^etcd_server_condition\{code="alarm-corrupt"\} (\d)$/m.exec((await first!.get("/metrics"))!.body)?.[1];
    const body = JSON.stringify({ action: "ACTIVATE", alarm: "CORRUPT" });
    await fetch(`${first!.clientUrl}/v3/maintenance/alarm`, { method: "POST", body });
    assert.equal(await gauge(), "1");
    const { findings } = await diagnose([first!.endpoint], []);
    assert.deepEqual(
      findings.filter(({ severity }) => severity === "problem").map(({ remedy }) => remedy),
      ["all members have the same data: run etcdctl alarm disarm"],
    );
    await etcdctlOf.appliance(["alarm", "disarm", `--endpoints=${first!.endpoint}`], {});
    assert.equal(await gauge(), "0");
  });
});

test("the doctor names a member whose data differs before the members have noticed", async () => {
  await Cluster.with(
    { members: [appliance, appliance, appliance], args: ["--data-check-interval=0"] },
    async (cluster) => {
      const odd = cluster.members[2]!;
      await etcdctlOf.appliance(["put", "a", "b", `--endpoints=${odd.endpoint}`], {});
      await odd.stop();
      await divergeBackend(odd.dataDir);
      odd.start();
      await cluster.ready();
      const problems = faults(await diagnose([odd.endpoint], ["--cluster"])).filter((one) => one.startsWith("problem"));
      assert.deepEqual(problems, [
        `problem ${odd.clientUrl}: its data differs from that of the majority (m1, m2) at revision 2`,
      ]);
    },
  );
});

test("the doctor finds members of another version", async (t) => {
  if (!requireUpstreamMinor(t, { max: applianceMinor - 1 })) return;
  const members = [appliance, appliance, { kind: "upstream" }] as const;
  await Cluster.with({ members }, async (cluster) => {
    await waitForClusterVersion(cluster, `3.${upstreamMinor()}.0`);
    const { exit, findings } = await diagnose(cluster.endpoints, ["--cluster"]);
    assert.ok(findings.some(({ text }) => text.startsWith("m1, m2, m3 have the same data")));
    const skew = findings.find(({ text }) => text.startsWith("members run different versions"));
    const versions = [upstreamVersion(), etcdVersion].sort().join(", ");
    assert.equal(skew!.text, `members run different versions: ${versions}`);
    assert.equal(skew!.severity, "warning");
    assert.match(skew!.remedy!, /finish the upgrade/);
    assert.equal(exit, 0);
  });
});

test("the doctor finds certificates that expire soon, the servers' and its own", async (t) => {
  const directory = await temporaryDirectory(t);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const soon = { fromSeconds: -daySeconds, toSeconds: 10.5 * daySeconds };
  const late = { fromSeconds: -daySeconds, toSeconds: 400 * daySeconds };
  const names = { dns: ["localhost"], ip: ["127.0.0.1"] };
  const server = await ca.issue("server", { ...names, validity: soon });
  const client = await ca.issue("client", { validity: late });
  const ending = await ca.issue("ending", { validity: soon });
  const place = await startTlsServer("appliance", { ca, server, client, directory });
  t.after(() => place.stop());
  const endpoint = `https://${place.endpoint}`;
  const day = new Date(Date.now() + soon.toSeconds * 1_000).toISOString().slice(0, 10);
  const flagsOf = ({ cert, key }: CertificateFiles) => [`--cacert=${ca.caFile}`, `--cert=${cert}`, `--key=${key}`];
  const ends = (what: string) => `${what} expires in 10 days, on ${day}`;
  const diagnosis = await diagnose([endpoint], flagsOf(ending));
  // The test's CA expires in an hour.
  const caEnds = `expires in 0 days, on ${new Date(Date.now() + hourMs).toISOString().slice(0, 10)}`;
  const warnings = diagnosis.findings.filter(({ text }) => / expires in /.test(text));
  assert.deepEqual(
    warnings.map(({ severity, about, text }) => `${severity} ${about}: ${text}`),
    [
      `warning ${endpoint}: ${ends("the certificate")}`,
      `warning ${endpoint}: the certificate in --trusted-ca-file ${caEnds}`,
      `warning etcdctl: ${ends(`the certificate ${ending.cert}`)}`,
      `warning etcdctl: the certificate ${ca.caFile} ${caEnds}`,
    ],
  );
  for (const { remedy } of warnings) assert.match(remedy!, /renew/);
  const careless = await diagnose([endpoint], [...flagsOf(client), "--insecure-skip-tls-verify"]);
  assert.match(faults(careless).join("\n"), /warning etcdctl: server certificates are not verified/);
});

test("the doctor finds what a restart would break, and needs no login to judge the quorum", async (t) => {
  const file = join(await temporaryDirectory(t), "etcd.conf");
  await Cluster.with({ members: [appliance, appliance] }, async (cluster) => {
    const [one, two] = [cluster.members[0]!, cluster.members[1]!];
    const run = (...args: string[]) => etcdctlOf.appliance([...args, `--endpoints=${one.endpoint}`], {});
    const settings = [
      `ETCD_DATA_DIR=${one.dataDir}`,
      ...["LISTEN", "ADVERTISE"].map((kind) => `ETCD_${kind}_CLIENT_URLS=${one.clientUrl}`),
      ...["LISTEN", "INITIAL_ADVERTISE"].map((kind) => `ETCD_${kind}_PEER_URLS=${one.peerUrl}`),
    ];
    const examine = async (line = "") => {
      await writeFile(file, [...settings, line].join("\n"));
      return (await new Operator(t, {}).run("doctor", "--file", file)).stdout;
    };
    assert.doesNotMatch(await examine(), /^problem|peer/m);
    assert.match(await examine(`ETCD_WAL_DIR=${file}.wal`), /^problem .*next start would fail.*contains no WAL/m);

    const id = /^(\w+), started, m1,/m.exec((await run("member", "list")).stdout)![1]!;
    await run("member", "update", id, `--peer-urls=${one.peerUrl},${one.peerUrl.replace("http", "https")}`);
    assert.match(await examine(), /--initial-advertise-peer-urls is .*--listen-peer-urls is /s);
    const isReported = async () => (await two.get("/appliance/conditions"))?.body.includes("a peer URL of m1");
    await eventually("the dead URL is reported", isReported);
    await run("member", "update", id, `--peer-urls=${one.peerUrl}`);
    await eventually("the report ends", async () => (await isReported()) === false);

    await run("user", "add", "root:secret");
    await run("auth", "enable");
    const anonymous = await diagnose([one.endpoint], ["--cluster"]);
    assert.equal(anonymous.exit, 0);
    assert.ok(anonymous.findings.some(({ remedy }) => remedy?.includes("--user")));
    await two.stop();
    assert.match(faults(await diagnose([one.endpoint], ["--command-timeout=1s"])).join(), /problem cluster: .*quorum/);
  });
});
