// Shared watches with real processes and passwords. test/sim/proxies has the random programs and the faults.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { UserClient } from "../server/auth/support/users.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import type { ClusterMember } from "../support/cluster/member.ts";
import { runCommand } from "../support/command.ts";
import { EtcdClient } from "../support/etcd-client.ts";
import { ownCommand } from "../support/own-command.ts";
import { startSubProgram } from "./grpc/support/sub-program.ts";
import { WatchingClient } from "./grpc/support/watching.ts";
import { ProxyProcess } from "./reverse/support/proxy-process.ts";

const { Authenticate, UserChangePassword } = services["etcdserverpb.Auth"];
const kinds = ["reverse", "grpc"] as const;

async function start(t: TestContext, kind: (typeof kinds)[number]) {
  const cluster = await Cluster.start({ members: [{ kind: "appliance" }], args: ["--bcrypt-cost=4"] });
  t.after(() => cluster.dispose());
  const member = cluster.members[0]!;
  const reverse =
    kind === "reverse" ? await ProxyProcess.start({ args: ["--proxy-endpoints", member.clientUrl] }) : undefined;
  t.after(() => reverse?.dispose());
  const endpoint =
    reverse?.endpoint ?? (await startSubProgram(t, "grpc-proxy", ["--endpoints", member.endpoint])).address;
  const connect = () => {
    const client = new EtcdClient(endpoint);
    t.after(() => client.close());
    return client;
  };
  return { member, connect };
}

async function countWatchers(member: ClusterMember): Promise<number> {
  return Number(/^etcd_debugging_mvcc_watcher_total (\d+)$/m.exec((await member.get("/metrics"))!.body)![1]);
}

for (const kind of kinds) {
  test(`${kind} proxy: a member checks each of several identical watchers, and one that it rejects keeps its position`, async (t) => {
    const { member, connect } = await start(t, kind);
    const ctl = async (...commands: string[]) => {
      const [file, ...first] = ownCommand("etcdctl");
      for (const command of commands) {
        const { exit, stderr } = await runCommand(file!, [
          ...first,
          `--endpoints=${member.endpoint}`,
          "--user=root:pw",
          ...command.split(" "),
        ]);
        assert.equal(exit, 0, stderr);
      }
    };
    await ctl(
      "user add root:pw",
      "user grant-role root root",
      "user add app:pw",
      "role add r",
      "user grant-role app r",
    );
    await ctl("role grant-permission r read k", "auth enable");
    const client = connect();
    const logIn = async (name: string) => ({
      token: (await client.request(Authenticate, etcdserverpb.AuthenticateRequest.create({ name, password: "pw" })))
        .token,
    });
    const watch = async (metadata = {}) => {
      const watching = new WatchingClient(client, metadata);
      t.after(() => watching.close());
      watching.create({ key: Buffer.from("k") });
      return { watching, reason: (await watching.created()).cancelReason };
    };
    const app = await logIn("app");
    const [{ watching }] = await Promise.all([watch(app), watch(app), watch(app), watch(await logIn("root"))]);
    const count = kind === "grpc" ? 2 : 4;
    await eventually(`the member has ${count} watches`, async () => (await countWatchers(member)) === count);
    assert.match((await watch()).reason, /user name is empty/);
    const root = new UserClient(client, (await logIn("root")).token);
    // The same password ends the user's tokens, but not its streams.
    const change = etcdserverpb.AuthUserChangePasswordRequest.create({ name: "app", password: "pw" });
    await root.request(UserChangePassword, change);
    assert.match((await watch(app)).reason, /invalid auth token/);

    await ctl("put other 1", "put other 2", "compact 3");
    watching.requestProgress();
    await watching.answer(({ watchId }) => watchId === -1n);
    await member.kill();
    member.start();
    assert.equal((await watching.answer(({ watchId, created }) => watchId === 0n && !created)).header!.revision, 3);
    await assert.rejects(
      watching.answer(() => false),
      { code: 14 },
    );
  });
}
