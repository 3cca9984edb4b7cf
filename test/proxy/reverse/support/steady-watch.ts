// A watch on one stream, which must never end: what the proxy promises while members come and go.
import assert from "node:assert/strict";
import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import type { EtcdClient } from "../../../support/etcd-client.ts";

const { LeaseGrantRequest, LeaseKeepAliveRequest } = etcdserverpb;
const { LeaseGrant, LeaseKeepAlive } = services["etcdserverpb.Lease"];

export class SteadyWatch {
  readonly #cancel: () => void;
  /** Modification revisions, in the order of their arrival. */
  readonly revisions: number[] = [];
  #failure: string | undefined;
  #wake = (): void => undefined;

  /** @param key - the only key to watch. @default all of them */
  constructor(client: EtcdClient, startRevision: number, key?: Buffer) {
    const span = key === undefined ? { key: Buffer.from("\0"), rangeEnd: Buffer.from("\0") } : { key };
    this.#cancel = client.watch(
      { ...span, startRevision: BigInt(startRevision) },
      {
        onResponse: ({ events, canceled, cancelReason }) => {
          if (canceled) this.#failure ??= `canceled: ${cancelReason}`;
          for (const { kv } of events) this.revisions.push(kv!.modRevision);
          this.#wake();
        },
        onError: ({ code, details }) => {
          this.#failure ??= `${code} ${details}`;
          this.#wake();
        },
      },
    );
  }

  /** Resolves when everything up to `revision` has arrived. @throws {Error} if the stream ended */
  async reached(revision: number, withinMs = 30_000): Promise<void> {
    const timer = setTimeout(() => {
      this.#failure ??= `at ${this.revisions.at(-1)} of ${revision} after ${withinMs} ms`;
      this.#wake();
    }, withinMs);
    while ((this.revisions.at(-1) ?? 0) < revision && this.#failure === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    clearTimeout(timer);
    assert.equal(this.#failure, undefined);
  }

  stop(): void {
    this.#cancel();
  }
}

/** A lease that is renewed on one stream, which must never end. */
export class SteadyLease {
  readonly #stream;
  #failure: string | undefined;
  #renewals = 0;
  #waiting: (() => void) | undefined;

  private constructor(client: EtcdClient) {
    this.#stream = client.stream(LeaseKeepAlive);
    this.#stream.on("data", ({ ttl }: etcdserverpb.LeaseKeepAliveResponse) => {
      if (ttl === 0n) this.#failure ??= "the lease is gone";
      this.#renewals++;
      this.#waiting?.();
    });
    this.#stream.on("error", (error) => {
      this.#failure ??= error.message;
      this.#waiting?.();
    });
  }

  static async grant(client: EtcdClient): Promise<{ lease: SteadyLease; id: bigint }> {
    const { id } = await client.request(LeaseGrant, LeaseGrantRequest.create({ ttl: 60n }));
    return { lease: new SteadyLease(client), id };
  }

  /** Renews it once. @throws {Error} if the stream ended, or the lease expired */
  async renew(id: bigint): Promise<void> {
    const goal = this.#renewals + 1;
    this.#stream.write(LeaseKeepAliveRequest.create({ id }));
    while (this.#renewals < goal && this.#failure === undefined) {
      await new Promise<void>((resolve) => {
        this.#waiting = resolve;
      });
    }
    assert.equal(this.#failure, undefined);
  }

  stop(): void {
    this.#stream.on("error", () => undefined).cancel();
  }
}
