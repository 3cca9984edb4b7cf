// Goal: a proxy without a user follows its cluster through changes of members, restores and a recovery.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { ProxyProcess } from "./support/proxy-process.ts";

const { PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];
const key = Buffer.from("k");
const appliance = { kind: "appliance" } as const;

async function run(program: "etcdctl" | "etcdutl", ...args: string[]): Promise<string> {
  const [file, ...first] = ownCommand(program);
  const { exit, stdout, stderr } = await runCommand(file!, [...first, ...args]);
  assert.equal(exit, 0, stderr);
  return stdout;
}

async function startProxy(cluster: Cluster): Promise<ProxyProcess> {
  const args = ["--proxy-endpoints", cluster.members[0]!.clientUrl, "--proxy-refresh-interval", "3600000"];
  const proxy = await ProxyProcess.start({ args });
  cluster.beforeEnd(() => void proxy.dispose());
  return proxy;
}

function knows(proxy: ProxyProcess, members: readonly ClusterMember[]): Promise<unknown> {
  return eventually("the proxy has saved the members", async () => {
    const { ClientURLs } = JSON.parse(await readFile(join(proxy.dataDir, "proxy/cluster"), "utf8"));
    return `${ClientURLs}` === `${members.map(({ clientUrl }) => clientUrl).sort()}`;
  });
}

test("with authentication enabled, a proxy finds the members and outlives the one in its settings", async () => {
  await Cluster.with({ members: [appliance, appliance, appliance] }, async (cluster) => {
    const [seed] = cluster.members as [ClusterMember];
    for (const command of ["user add root:pw", "user grant-role root root", "auth enable"]) {
      await run("etcdctl", "--endpoints", seed.endpoint, ...command.split(" "));
    }
    const report = (await seed.get("/cluster"))!.body;
    for (const { peerUrl, name } of cluster.members) assert.ok(!report.includes(peerUrl) && !report.includes(name));
    const proxy = await startProxy(cluster);
    await knows(proxy, cluster.members);
    await seed.stop();
    await eventually("it serves", () =>
      run("etcdctl", "--endpoints", proxy.endpoint, "--user=root:pw", "put", "k", "v"),
    );
  });
});

test("a proxy follows restores and a recovery, and new members inherit the lineage", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "proxy-following-"));
  t.after(() => rm(directory, { recursive: true }));
  const backup = join(directory, "backup.db");
  await Cluster.with({ members: [appliance] }, async (cluster) => {
    const [member] = cluster.members as [ClusterMember];
    const proxy = await startProxy(cluster);
    const put = (value: string) => proxy.client.request(Put, PutRequest.create({ key, value: Buffer.from(value) }));
    const serves = (value: string) =>
      eventually(`the proxy serves ${value}`, async () => {
        const { kvs } = await proxy.client.request(Range, RangeRequest.create({ key }));
        return `${kvs[0]?.value}` === value;
      });
    const restore = async (token: string) => {
      await member.stop();
      await rm(member.dataDir, { recursive: true });
      const place = [`--data-dir=${member.dataDir}`, `--initial-advertise-peer-urls=${member.peerUrl}`];
      const names = [`--name=${member.name}`, `--initial-cluster=${member.initialEntry}`];
      await run("etcdutl", "snapshot", "restore", backup, ...place, ...names, `--initial-cluster-token=${token}`);
      member.start();
      await cluster.ready();
    };
    await put("saved");
    await run("etcdctl", "--endpoints", member.endpoint, "snapshot", "save", backup);
    const [file, ...first] = ownCommand("etcdctl");
    // The second restore is a sibling of the first, and the third keeps the ID of the second.
    for (const [n, token] of ["one", "two", "two"].entries()) {
      await put("lost");
      const watch = spawn(file!, [...first, "--endpoints", proxy.endpoint, "watch", "k", "--rev=1"]);
      t.after(() => watch.kill());
      let output = "";
      for (const stream of [watch.stdout, watch.stderr]) stream.on("data", (text) => (output += text));
      await eventually("the watch has caught up", async () => output.includes("lost"));
      await restore(token);
      await eventually("the watch is cancelled", async () => output.includes("has been compacted"));
      await serves("saved");
      await eventually("it has noticed", async () => proxy.log.split("following the restored").length === n + 2);
    }

    await proxy.stop();
    await restore("three");
    const added = await cluster.add(appliance);
    const origins = await Promise.all(
      [member, added].map(async (one) => JSON.parse((await one.get("/cluster"))!.body)),
    );
    assert.deepEqual(origins[1].origin, origins[0].origin);
    assert.equal(origins[1].restoredAtMs, origins[0].restoredAtMs);
    proxy.run(["--proxy-endpoints", added.clientUrl]);
    await serves("saved");
    await knows(proxy, [member, added]);

    await added.kill();
    await member.stop();
    member.start(["--force-new-cluster"]);
    await knows(proxy, [member]);
    await serves("saved");
  });
});
