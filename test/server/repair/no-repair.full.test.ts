// Goal: nothing is overwritten without a majority or against the settings, and repairs work with TLS and users.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { loopbackHost } from "../../support/addresses.ts";
import type { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { put, putRejection } from "../../support/cluster/requests.ts";
import { damageBackend, divergeBackend, flipBit, listFiles } from "../../support/data-faults.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { appendGarbage, appliance, awaitAlarm, awaitCondition, awaitRepairs, shortenLog, withData } from "./repairs.ts";

const three = [appliance, appliance, appliance];

function assertNothingReplaced({ members }: Cluster): void {
  for (const { dataDir } of members) assert.deepEqual(listFiles(dataDir, ".damaged"), []);
}

async function diverge(member: ClusterMember, mask = 1): Promise<void> {
  await member.stop();
  await divergeBackend(member.dataDir, mask);
}

async function damageLog(member: ClusterMember, text = "right"): Promise<void> {
  await member.stop();
  const path = listFiles(member.dataDir, ".wal").at(-1)!;
  flipBit(path, readFileSync(path).indexOf(text));
}

async function enableUsers({ client }: ClusterMember): Promise<void> {
  const { AuthEnable, UserAdd, UserGrantRole } = services["etcdserverpb.Auth"];
  await client.request(UserAdd, etcdserverpb.AuthUserAddRequest.create({ name: "root", password: "secret" }));
  await client.request(UserGrantRole, etcdserverpb.AuthUserGrantRoleRequest.create({ user: "root", role: "root" }));
  await client.request(AuthEnable, etcdserverpb.AuthEnableRequest.create());
}

test("members that differ raise the alarm, until a third one decides", async () => {
  await withData(three, async (cluster, [m1, m2, m3]) => {
    await m3.stop();
    await diverge(m1);
    m1.start();
    for (const member of [m1, m2]) await awaitCondition(member, ({ state }) => state === "disputed");
    await awaitAlarm(m2);
    assert.match((await putRejection(m2, "more")).details, /corrupt cluster/);
    assertNothingReplaced(cluster);
    m3.start();
    await awaitRepairs(m1, 1);
    await put(m2, ["more", "1"]);
  });
});

test("three members that all differ overwrite nothing", async () => {
  await withData(three, async (cluster, [m1, m2]) => {
    await diverge(m1, 1);
    await diverge(m2, 2);
    for (const member of [m1, m2]) member.start();
    for (const member of cluster.members) await awaitCondition(member, ({ remedy }) => /etcdctl restore/.test(remedy));
    await awaitAlarm(m1);
    assertNothingReplaced(cluster);
  });
});

test("a damaged member stays in the quorum while another one is down", async () => {
  await withData(three, async (_, [m1, m2, m3]) => {
    await m3.stop();
    damageBackend(m1.dataDir);
    await awaitCondition(m1, ({ detail }) => /waits for a majority/.test(detail));
    await put(m2, ["more", "1"]);
    m3.start();
    await awaitRepairs(m1, 1);
  });
});

test("without automatic repair, a damaged member waits for a restart, and a diverged one does not serve", async () => {
  const manual = { ...appliance, args: ["--auto-repair=false"] };
  await withData([manual, manual, manual], async (cluster, [m1, m2]) => {
    damageBackend(m1.dataDir);
    await awaitCondition(m1, ({ remedy }) => remedy.endsWith("systemctl restart etcd"));
    assertNothingReplaced(cluster);
    await m1.stop();
    m1.start();
    await awaitRepairs(m1, 1);
    await diverge(m2);
    for (let starts = 0; starts < 2; starts++) {
      m2.start();
      await awaitCondition(m2, ({ state }) => state === "diverged");
      assert.equal((await m2.get("/health"))?.status, 503);
      await put(m1, ["more", "1"]);
      await m2.kill();
    }
    assert.deepEqual(listFiles(m2.dataDir, ".damaged"), []);
  });
});

test("beside a member of upstream etcd, damage is reported and left to the operator", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await withData([appliance, appliance, { kind: "upstream" }], async (cluster, [m1, m2]) => {
    damageBackend(m1.dataDir);
    await awaitCondition(m1, ({ detail }) => /not all members support/.test(detail));
    await put(m2, ["more", "1"]);
    await damageLog(m2);
    appendGarbage(m2);
    m2.start();
    assert.equal((await m2.exited).code, 1);
    assertNothingReplaced(cluster);
  });
});

test("with users, a member is repaired over peer TLS, even if its WAL has lost its first sector", async (t) => {
  const ca = await TestCa.create(t);
  const tls = { caFile: ca.caFile, ...(await ca.issue("root", { hosts: [loopbackHost, "localhost"] })) };
  await withData(
    three.map((one) => ({ ...one, tls })),
    async (_, [m1]) => {
      await shortenLog(m1);
      await enableUsers(m1);
      damageBackend(m1.dataDir);
      await awaitRepairs(m1, 1);
      await damageLog(m1, "\x08\x04");
      m1.start();
      await awaitRepairs(m1, 2);
    },
  );
});
