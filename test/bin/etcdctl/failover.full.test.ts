// The long-running commands, with expired tokens and compacted history, when their member falls silent.
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { CuttingProxy } from "../../../src/client/core/testing/cutting-proxy.ts";
import { Client } from "../../../src/client/library/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { Conversation } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { readMetric } from "../../support/read-metric.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const watchRequests = String.raw`grpc_server_msg_received_total\S*grpc_method="Watch"\S*`;
const patiently = { withinMs: 120_000 };

test("watch, lock, elect and make-mirror continue at another member", async (t) => {
  const key = join(await temporaryDirectory(t), "jwt.key");
  await writeFile(
    key,
    generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({ type: "pkcs8", format: "pem" }),
  );
  const args = ["--auth-token", `jwt,priv-key=${key},sign-method=ES256,ttl=5s`, "--bcrypt-cost", "4"];
  const destination = await TestServer.start("appliance");
  t.after(() => destination.stop());
  await Cluster.with({ members: Array(3).fill({ kind: "appliance" }), args }, async (cluster) => {
    const leader = await cluster.leader();
    const first = (await cluster.followers())[0]!;
    await using client = new Client({ endpoints: leader.endpoint, credentials: { user: "root", password: "pw" } });
    await using mirror = new Client({ endpoints: destination.endpoint });
    await client.users.add("root", { password: "pw" });
    await client.users.grantRole("root", "root");
    await client.auth.enable();
    await client.put("m/1", "before");
    const [lock, leadership] = [await client.lock("job"), await client.election("vote").campaign("old")];
    // Until the fault, both endpoints lead to the same member.
    const second = await CuttingProxy.start(t, first.endpoint);
    const start = (...words: string[]) => {
      const [program, ...own] = ownCommand("etcdctl");
      const flags = [
        `--endpoints=${first.endpoint},${second.endpoint}`,
        "--user=root:pw",
        "--dial-timeout=30s",
        "--command-timeout=30s",
      ];
      const command = new Conversation(program, [...own, ...flags, ...words]);
      cluster.beforeEnd(() => command.kill("SIGKILL"));
      return command;
    };
    const watch = start("watch", "--prefix", "m/", "--rev=1");
    const [waiter, candidate, observer] = [
      start("lock", "job"),
      start("elect", "vote", "new"),
      start("elect", "-l", "vote"),
    ];
    start("make-mirror", "--prefix=m/", destination.endpoint);
    const reaches = (name: string, value: number) =>
      eventually(name, async () => (await readMetric(first.endpoint, name)) >= value || undefined, patiently);
    // Each command has one watch. Three rounds of progress requests also outlast the tokens.
    await reaches("etcd_debugging_mvcc_watcher_total", 5);
    await client.put("other", "");
    await client.maintenance.compact((await client.put("other", "")).revision);
    await reaches(watchRequests, (await readMetric(first.endpoint, watchRequests)) + 3 * 5);
    second.target = leader.endpoint;
    first.suspend();
    await client.put("m/2", "after");
    await Promise.all([lock.release(), leadership.resign()]);
    await Promise.all([
      watch.until(/after\n/),
      waiter.until(/^job\//),
      candidate.until(/new\n/),
      observer.until(/new\n/),
    ]);
    assert.equal(watch.stdout, "PUT\nm/1\nbefore\nPUT\nm/2\nafter\n");
    assert.match(observer.stdout, /^vote\/\w+\nold\nvote\/\w+\nnew\n$/);
    await eventually("the mirror has the write", () => mirror.get("m/2"), patiently);
  });
});
