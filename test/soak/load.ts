// The steady Kubernetes traffic of the benchmarks, as a user and through the proxy. Every write is checked.
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { pace } from "../../bench/load/pace.ts";
import { kubernetesTraffic } from "../../bench/steady/kubernetes.ts";
import type { Call, Traffic } from "../../bench/steady/traffic.ts";
import { Client } from "../../src/client/library/index.ts";
import { ClientError, LightClient } from "../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { appUser } from "../lifecycle/site.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import { Ledger } from "./ledger.ts";

const { Compact, Range } = services["etcdserverpb.KV"];
const retryPauseMs = 200;
/** The revision of an empty store. */
const firstRevision = 1;

/** Steps of a prime that is larger than `count` reach every number below it once. */
function scatterKeys(count: number, pass: number): Uint32Array {
  return Uint32Array.from({ length: count }, (_, n) => (n * (pass === 0 ? 15_485_863 : 32_452_843)) % count);
}

export class Load {
  /** Rejects if a watch ends or loses an event. */
  readonly failed: Promise<never>;
  readonly #traffic: Traffic;
  readonly #client: LightClient;
  readonly #watchers: readonly { readonly client: Client; readonly ledger: Ledger }[];
  readonly #counts: number[];
  #nextCompaction = 0;

  /** The store must be empty. */
  constructor(endpoint: string, pods: number) {
    this.#traffic = kubernetesTraffic(pods, scatterKeys);
    this.#counts = this.#traffic.flows.map(() => 0);
    this.#client = new LightClient({ endpoints: [endpoint], credentials: appUser });
    this.#watchers = Array.from({ length: this.#traffic.watchers }, () => ({
      client: new Client({ endpoints: endpoint, credentials: appUser }),
      ledger: new Ledger(firstRevision),
    }));
    this.failed = Promise.race(this.#watchers.map(({ client, ledger }) => this.#watch(client, ledger)));
  }

  async fill(): Promise<void> {
    let next = 0;
    const createPods = async (): Promise<void> => {
      while (next < this.#traffic.keys) await this.#traffic.create(this.#call, next++);
    };
    await Promise.all(Array.from({ length: 16 }, createPods));
  }

  /** @param rate - A factor for the request rates. @returns the latencies in milliseconds, including retries */
  async run(seconds: number, rate: number): Promise<number[]> {
    const flows = this.#traffic.flows.map(({ perSecond, run }, at) =>
      pace({ perSecond: perSecond * rate, seconds }, () => run(this.#call, this.#counts[at]!++)),
    );
    return (await Promise.all(flows)).flat();
  }

  /** @returns a token for other clients */
  async logIn(): Promise<string> {
    const request = etcdserverpb.AuthenticateRequest.create({ name: appUser.user, password: appUser.password });
    return (await this.#call(services["etcdserverpb.Auth"].Authenticate, request)).token;
  }

  /** As in Kubernetes, each compaction keeps the history since the one before. */
  async compact(): Promise<void> {
    const revision = BigInt(this.#nextCompaction);
    this.#nextCompaction = await this.#fetchRevision();
    if (revision === 0n) return;
    await this.#call(Compact, etcdserverpb.CompactionRequest.create({ revision })).catch((error: Error) => {
      // The first attempt has succeeded, and its response was lost.
      if (!/has been compacted/.test(error.message)) throw error;
    });
  }

  /** Compares the store with what was acknowledged and watched. @returns its revision */
  async verify(): Promise<number> {
    const revision = await this.#fetchRevision();
    for (const { client, ledger } of this.#watchers) {
      await eventually("the watch catches up", async () => ledger.revision >= revision, hangTimeout);
      const pairs = await client.getAll({ prefix: this.#traffic.prefix }).toArray();
      ledger.compare(
        pairs.map(({ key, modRevision, valueBytes }) => ({ key, revision: modRevision, value: valueBytes })),
      );
    }
    return revision;
  }

  async close(): Promise<void> {
    this.#client.close();
    await Promise.all(this.#watchers.map(({ client }) => client.close()));
  }

  async #fetchRevision(): Promise<number> {
    return (await this.#call(Range, etcdserverpb.RangeRequest.create({ key: Buffer.from("/") }))).header!.revision;
  }

  async #watch(client: Client, ledger: Ledger): Promise<never> {
    for await (const event of client.watch({ prefix: this.#traffic.prefix }, { fromRevision: firstRevision + 1 })) {
      assert.ok(event.type === "put", `a watch reported "${event.type}" after revision ${ledger.revision}`);
      ledger.observe({ revision: event.revision, key: event.key, value: event.valueBytes });
    }
    assert.fail("a watch has ended");
  }

  readonly #call: Call = async (method, request) => {
    for (const startMs = performance.now(); ; await pause(retryPauseMs)) {
      try {
        const response = await this.#client.unary(method, request, { timeoutMs: 30_000 });
        const { header, succeeded } = response as etcdserverpb.TxnResponse;
        if (method.name === "Put") this.#acknowledge(request as etcdserverpb.PutRequest, header!.revision);
        if (succeeded)
          this.#acknowledge((request as etcdserverpb.TxnRequest).success[0]!.requestPut!, header!.revision);
        return response;
      } catch (error) {
        const isRetryable = error instanceof ClientError && (error.isTransient || /too many/.test(error.message));
        if (!isRetryable || performance.now() - startMs > hangTimeout.withinMs) throw error;
      }
    }
  };

  #acknowledge({ key, value }: etcdserverpb.PutRequest, revision: number): void {
    for (const { ledger } of this.#watchers) ledger.acknowledge({ revision, key: key.toString(), value });
  }
}
