// Goal: sharing a watch changes nothing that its clients can see. Method: a random mix of watchers, writes and faults,
// whose responses are compared with the record of the writes.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { testSeed } from "../../src/platform/base/testing/test-run.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import type { ClusterMember } from "../support/cluster/member.ts";
import { runCommand } from "../support/command.ts";
import { EtcdClient } from "../support/etcd-client.ts";
import { ownCommand } from "../support/own-command.ts";
import { startSubProgram } from "./grpc/support/sub-program.ts";
import { WatchingClient } from "./grpc/support/watching.ts";
import { ProxyProcess } from "./reverse/support/proxy-process.ts";

const { Put } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];
const { Authenticate } = services["etcdserverpb.Auth"];
const { PutRequest, WatchCancelRequest, WatchCreateRequest, WatchProgressRequest, WatchRequest } = etcdserverpb;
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

interface CheckedWatcher {
  readonly key: string;
  nextRevision: number;
}

/** One stream, whose responses must follow from `writes`: the key of each revision. */
class CheckedStream {
  readonly stream;
  readonly watchers = new Map<bigint, CheckedWatcher>();
  progressRevision = 0;
  readonly #creating: CheckedWatcher[] = [];
  readonly #writes: readonly string[];
  #lastEventRevision = 0;

  constructor(client: EtcdClient, writes: readonly string[], errors: unknown[]) {
    this.#writes = writes;
    this.stream = client.stream(Watch, { withinMs: 120_000 });
    this.stream.on("error", (error: Error & { code?: number }) => error.code === 1 || errors.push(error));
    this.stream.on("data", (response: etcdserverpb.WatchResponse) => {
      try {
        this.#check(response);
      } catch (error) {
        errors.push(error);
      }
    });
  }

  send(fields: Partial<etcdserverpb.WatchRequest>): void {
    this.stream.write(WatchRequest.create(fields));
  }

  create(key: string, nextRevision: number, fragment: boolean): void {
    this.#creating.push({ key, nextRevision });
    this.send({
      createRequest: WatchCreateRequest.create({
        key: Buffer.from(key),
        startRevision: BigInt(nextRevision),
        fragment,
      }),
    });
  }

  #check({ header, watchId, created, canceled, events }: etcdserverpb.WatchResponse): void {
    const { revision } = header!;
    if (created) {
      assert.ok(!canceled && !this.watchers.has(watchId));
      const { key, nextRevision } = this.#creating.shift()!;
      this.watchers.set(watchId, { key, nextRevision: nextRevision || revision + 1 });
    } else if (canceled) assert.ok(this.watchers.delete(watchId));
    else if (watchId === -1n) {
      assert.ok(revision >= this.#lastEventRevision, "progress does not go back");
      for (const { key, nextRevision } of this.watchers.values()) {
        assert.ok(!this.#writes.slice(nextRevision, revision + 1).includes(key), "progress follows its events");
      }
      this.progressRevision = revision;
    }
    for (const { kv } of events) {
      const watcher = this.watchers.get(watchId)!;
      assert.equal(kv!.modRevision, this.#writes.indexOf(watcher.key, watcher.nextRevision));
      watcher.nextRevision = kv!.modRevision + 1;
      this.#lastEventRevision = Math.max(this.#lastEventRevision, kv!.modRevision);
    }
  }
}

for (const kind of kinds) {
  test(`${kind} proxy: watchers get each event once while they come, go, stall and lose their member`, async (t) => {
    t.diagnostic(`TEST_SEED=${testSeed}`);
    const random = new SeededRandom(testSeed);
    const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
    const { member, connect } = await start(t, kind);
    const [writes, errors] = [["", ""], [] as unknown[]];
    const streams = Array.from({ length: 6 }, () => new CheckedStream(connect(), writes, errors));
    const keys = ["a", "b", "c"];
    const put = async (bytes: number) => {
      writes.push(pick(keys));
      await member.client.request(
        Put,
        PutRequest.create({ key: Buffer.from(writes.at(-1)!), value: Buffer.alloc(bytes) }),
      );
    };
    const requestProgress = (one: CheckedStream) => one.send({ progressRequest: WatchProgressRequest.create() });
    const actions: ((one: CheckedStream) => unknown)[] = [
      (one) => one.create(pick(keys), pick([0, Math.max(1, writes.length - random.below(9))]), random.below(5) === 0),
      (one) =>
        one.watchers.size > 3 &&
        one.send({ cancelRequest: WatchCancelRequest.create({ watchId: pick([...one.watchers.keys()]) }) }),
      (one) => (random.below(3) === 0 ? one.stream.pause() : one.stream.resume()),
      requestProgress,
      () => put(10),
      () => put(pick([10, 20_000, 100_000])),
    ];
    const runRound = async (largeBytes: number) => {
      for (let step = 1; step <= 300; step++)
        await (step % 100 === 50 ? put(largeBytes) : pick(actions)(pick(streams)));
      for (const { stream } of streams) stream.resume();
      // A member reports no progress until it has reached the revisions at which watchers were resumed.
      await eventually("all streams have caught up", async () => {
        if (errors.length > 0 || streams.every((one) => one.progressRevision === writes.length - 1)) return true;
        await put(1);
        for (const one of streams) requestProgress(one);
        return false;
      });
      assert.deepEqual(errors, []);
    };
    await runRound(10);
    assert.ok((await countWatchers(member)) < streams.reduce((sum, { watchers }) => sum + watchers.size, 0));
    await member.kill();
    member.start();
    await member.ready();
    await runRound(10);
    await runRound(1_200_000);
    for (const { stream } of streams) stream.cancel();
    await eventually("the member has no watcher", async () => (await countWatchers(member)) === 0);
  });

  test(`${kind} proxy: a member checks each watcher of a shared watch, and one that it rejects keeps its position`, async (t) => {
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
    await eventually("each identity has one watch", async () => (await countWatchers(member)) === 2);
    assert.match((await watch()).reason, /user name is empty/);
    await ctl("role revoke-permission r k");
    assert.match((await watch(app)).reason, /permission denied/);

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
