// Watches on quiet keys during a rolling restart. Like Go's client, each resumes from its last event, however old.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { EtcdClient } from "../../test/support/etcd-client.ts";
import { runLoad } from "../load/closed-loop.ts";
import { keyOf, paths, putMessage, putsMessage } from "../messages.ts";
import { options } from "../options.ts";
import { type Row, sharedRun } from "../row.ts";
import type { ServerKind } from "../servers.ts";
import { Cluster } from "./cluster.ts";

const { TxnRequest, WatchCreateRequest, WatchRequest } = etcdserverpb;
const { Txn } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];
const applications = 50;
const watchesEach = 100;
const watches = applications * watchesEach;
const busyKeys = 100_000;
const revisions = Math.ceil(1_000_000 * options.scale);
const retryMs = 20;
const timeoutMs = 300_000;

/** A client with one stream, which moves to the next member when it fails. */
class Application implements Disposable {
  readonly #keys: Uint32Array;
  readonly #clients: readonly EtcdClient[];
  /** By the key's text. */
  readonly #nextRevisions: Map<string, number>;
  #member: number;
  #cancel: (() => void) | undefined;
  #onEvents: (() => void) | undefined;

  constructor(number: number, ports: readonly number[]) {
    this.#keys = Uint32Array.from({ length: watchesEach }, (_, n) => number * watchesEach + n);
    this.#nextRevisions = new Map(Array.from(this.#keys, (n) => [`${keyOf(n)}`, 1]));
    this.#clients = ports.map((port) => new EtcdClient(`127.0.0.1:${port}`));
    this.#member = number;
    this.#watch();
  }

  #watch(): void {
    const stream = this.#clients[this.#member++ % this.#clients.length]!.stream(Watch);
    this.#cancel = () => stream.cancel();
    stream.on("error", () => undefined);
    stream.on("status", () => setTimeout(() => this.#cancel && this.#watch(), retryMs));
    stream.on("data", ({ events }: etcdserverpb.WatchResponse) => {
      for (const { kv } of events) this.#nextRevisions.set(`${kv!.key}`, kv!.modRevision + 1);
      this.#onEvents?.();
    });
    for (const [key, revision] of this.#nextRevisions) {
      const createRequest = WatchCreateRequest.create({ key: Buffer.from(key), startRevision: BigInt(revision) });
      stream.write(WatchRequest.create({ createRequest }));
    }
  }

  /** Writes all its keys, and resolves when each watch has received that event. */
  async refresh(writer: EtcdClient): Promise<void> {
    const { header } = await writer.request(Txn, TxnRequest.decode(putsMessage(this.#keys)), { withinMs: timeoutMs });
    await new Promise<void>((resolve) => {
      this.#onEvents = () => this.#nextRevisions.values().every((next) => next > header!.revision) && resolve();
      this.#onEvents();
    });
  }

  [Symbol.dispose](): void {
    this.#cancel?.();
    this.#cancel = undefined;
    for (const client of this.#clients) client.close();
  }
}

async function restartUnderWatches(kind: ServerKind) {
  await using cleanUp = new AsyncDisposableStack();
  const cluster = cleanUp.adopt(await Cluster.start(kind, { flags: [] }), (started) => started.remove());
  const all = Array.from({ length: applications }, (_, n) => cleanUp.use(new Application(n, cluster.ports)));
  const refresh = async (): Promise<number> => {
    const writer = cleanUp.adopt(new EtcdClient(`127.0.0.1:${cluster.ports[0]}`), (client) => client.close());
    const received = Promise.all(all.map((application) => application.refresh(writer))).then(() => performance.now());
    return Promise.race([received, sleep(timeoutMs, Number.POSITIVE_INFINITY, { ref: false })]);
  };
  await refresh();
  const message = (n: number): Buffer => putMessage(watches + (n % busyKeys));
  const load = { connections: 8, concurrency: 1_000, path: paths.put, requests: revisions, message };
  assert.equal((await runLoad({ ...load, ports: [(await cluster.leader()).port] })).failed, 0);

  const beganMs = performance.now();
  for (const server of cluster.servers) {
    await server.stop();
    await server.run();
  }
  const restartedMs = performance.now();
  const freshMs = await refresh();
  return { usage: cluster.usage(), totalMs: freshMs - beganMs, afterMs: freshMs - restartedMs };
}

const pick = sharedRun(restartUnderWatches);
const name = `resumed watches: ${watches} quiet keys, ${revisions} revisions, until all have a fresh event`;
const common = { unit: "s", better: "less", target: 1, rounds: 1 } as const;

export const rows: readonly Row[] = [
  {
    ...common,
    name: `${name}, from the first stop`,
    run: pick(({ usage, totalMs }) => ({ ...usage, value: totalMs / 1_000 })),
  },
  {
    ...common,
    name: `${name}, from the last start`,
    run: pick(({ usage, afterMs }) => ({ ...usage, value: afterMs / 1_000 })),
  },
];
