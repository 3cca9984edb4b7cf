// Goal: doctor's remedies for damaged and diverged data work as printed, and the data is right afterwards.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { LightClient } from "../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { appendGarbage } from "../server/repair/repairs.ts";
import { eventually } from "../support/cluster/eventually.ts";
import type { ClusterMember } from "../support/cluster/member.ts";
import { damageBackend, divergeBackend } from "../support/data-faults.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import { install } from "./installation.ts";
import type { Diagnosis, Terminal } from "./terminal.ts";

const { AlarmAction, AlarmRequest, AlarmType } = etcdserverpb;
const { Alarm } = services["etcdserverpb.Maintenance"];

const cluster = { flags: ["--cluster"] };
const quickChecks = "ETCD_DATA_CHECK_INTERVAL=1s";

/** A defragmentation puts the key into the backend's files. */
async function installWithData(t: TestContext, options: Parameters<typeof install>[1]) {
  const installed = await install(t, options);
  await installed.m1.host.ctl("put", "first", "right");
  await installed.m1.host.ctl("defrag", "--cluster");
  return installed;
}

async function assertRight({ host }: Terminal): Promise<void> {
  assert.equal(await host.ctl("get", "first", "--print-value-only"), "right\n");
  await host.ctl("put", "later", "1");
}

async function diverge({ host }: Terminal, mask = 1): Promise<void> {
  await host.stop();
  await divergeBackend(host.at("data"), mask);
}

async function raiseCorrupt({ host }: Terminal): Promise<void> {
  const identity = host.at(`pki/${host.name}-admin.pem`);
  const tls = { caFile: host.at("pki/ca.crt"), certFile: identity, keyFile: identity };
  const client = new LightClient({ endpoints: [host.clientUrl], tls });
  const request = AlarmRequest.create({ action: AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT });
  await eventually("the alarm is raised", () => client.unary(Alarm, request), hangTimeout).finally(() =>
    client.close(),
  );
}

/** Without systemd, `init --replace` asks for the start. */
const replacing = ({ host }: Terminal) => ({
  flags: ["--yes"],
  reactions: [{ says: /start it: etcd/, run: () => host.start() }],
});

test("remedies for members that do not check their data, like upstream's", async (t) => {
  const { site, m1, m2, m3, row } = await installWithData(t, { initFlags: ["ETCD_DATA_CHECK_INTERVAL=0"] });

  await row("alarm-corrupt, with a member that cannot be compared", async () => {
    await m3.host.stop();
    await raiseCorrupt(m1);
    const found = await m1.awaitFinding("alarm-corrupt", { says: /m3 could not be compared/ });
    await found.run("etcdctl alarm");
    m3.host.start();
    await found.awaitGone(cluster.flags);
  });

  async function replaceM2(found: Diagnosis): Promise<void> {
    await found.run("systemctl stop", { on: m2 });
    await found.run("etcdctl alarm disarm");
    await found.run("etcdctl init", { on: m2, fill: { NAME: "m2", URL: m1.host.clientUrl }, ...replacing(m2) });
    await found.awaitGone();
    await assertRight(m2);
  }

  await row("hash-mismatch, and the CORRUPT alarm for it", async () => {
    await diverge(m2);
    m2.host.start();
    await site.waitUntilHealthy();
    await raiseCorrupt(m1);
    const alarm = await m1.awaitFinding("alarm-corrupt", { says: /first fix the members/ });
    await replaceM2(await m1.awaitFinding("hash-mismatch", cluster));
    await alarm.run("etcdctl alarm");
    await alarm.awaitGone();
  });
});

test("remedies for members that repair themselves", async (t) => {
  const { site, m1, m2, m3, row } = await installWithData(t, { initFlags: [quickChecks] });

  async function wearOutDisk(): Promise<Diagnosis> {
    const history = m3.host.at("data/member/REPAIRS");
    const countRepairs = (): number =>
      existsSync(history) ? JSON.parse(readFileSync(history, "utf8")).repairs.length : 0;
    for (let count = countRepairs(); count < 3; count++) {
      await m3.host.ctl("defrag");
      damageBackend(m3.host.at("data"));
      await eventually("it is repaired", async () => countRepairs() > count, hangTimeout);
      await site.waitUntilHealthy();
    }
    await m3.host.ctl("defrag");
    damageBackend(m3.host.at("data"));
    return m1.awaitFinding("data-failing-disk", cluster);
  }

  await row("data-failing-disk, by allowing more repairs", async () => {
    const found = await wearOutDisk();
    await found.run("rm ", { on: m3 });
    await found.awaitGone();
    await assertRight(m3);
  });

  await row("data-failing-disk, by replacing the member", async () => {
    const found = await wearOutDisk();
    await found.run("systemctl stop", { on: m3, ...replacing(m3) });
    await found.awaitGone();
    await assertRight(m3);
  });

  await row("data-disputed", async () => {
    await m1.type("systemctl start etcd-backup");
    await diverge(m2, 1);
    await diverge(m3, 2);
    for (const { host } of [m2, m3]) host.start();
    const found = await m1.awaitFinding("data-disputed", cluster);
    await m1.host.stop();
    const printed = await found.run("etcdctl restore", { flags: ["--yes"] });
    m1.host.start();
    for (const other of [m2, m3]) {
      await other.host.stop();
      await other.type(`etcdctl restore ${/--like \S+/.exec(printed)![0]}`, { flags: ["--yes"] });
      other.host.start();
    }
    await found.awaitGone();
    await assertRight(m2);
  });

  await row("data-repairing, when a third member is lost", async () => {
    await m2.host.stop();
    await m1.host.ctl("put", "later", "2");
    await m3.host.kill();
    appendGarbage({ dataDir: m2.host.at("data") } as ClusterMember);
    m2.host.start();
    const found = await m1.awaitFinding("data-repairing", { ...cluster, says: /on m1, run: etcdctl cluster recover/ });
    await found.run("etcdctl cluster recover", { flags: [...site.restartFlags, "--yes"] });
    await found.awaitGone();
    await assertRight(m1);
  });
});

test("remedies for a single member with damaged data", async (t) => {
  const { site, m1, row } = await installWithData(t, { size: 1, initFlags: [quickChecks] });
  const data = m1.host.at("data");

  async function damage(): Promise<Diagnosis> {
    await m1.host.ctl("defrag");
    damageBackend(data);
    return m1.awaitFinding("data-damaged", { says: /salvage/ });
  }

  await row("data-damaged, by a restore", async () => {
    await m1.type("systemctl start etcd-backup");
    // After a restore, the WAL does not reach back to the first key, so the member cannot rebuild its backend.
    await m1.type("systemctl stop etcd && etcdctl restore --latest --yes && systemctl start etcd");
    await site.waitUntilHealthy();
    await m1.type("systemctl start etcd-backup");
    const found = await damage();
    await m1.host.stop();
    await found.run("etcdctl restore --latest", { flags: ["--yes"] });
    m1.host.start();
    await found.awaitGone();
    await assertRight(m1);
  });

  await row("data-damaged, by a salvage", async () => {
    const found = await damage();
    await found.run("systemctl stop", { flags: ["--yes"] });
    m1.host.start();
    await found.awaitGone();
    await m1.host.ctl("put", "later", "2");
  });
});
