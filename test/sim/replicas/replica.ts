// A member's state machine without raft, kept in one condition while it applies a log.

import { EtcdError, etcdError, type Random } from "../../../src/platform/base/index.ts";
import { ManualClock } from "../../../src/platform/base/testing/manual-clock.ts";
import { Metrics } from "../../../src/platform/host/index.ts";
import type { Entry } from "../../../src/raft/index.ts";
import { deleteRangeResponse, putResponse, type Response, txnResponse } from "../../../src/server/api/kv-encoding.ts";
import { ResponseSource } from "../../../src/server/api/response-source.ts";
import { readSource } from "../../../src/server/api/testing/read-source.ts";
import { EntryApplier } from "../../../src/server/core/consensus/entry-applier.ts";
import { type Proposal, Proposals } from "../../../src/server/core/consensus/proposals.ts";
import { LargeReads } from "../../../src/server/core/kv/large-reads.ts";
import { LiveState } from "../../../src/server/core/state-machine/live-state.ts";
import { loadState, type StateOptions } from "../../../src/server/core/state-machine/load-state.ts";
import { bytesOf, confState, stateOptions } from "../../../src/server/core/testing/random-state.ts";
import { TestReadClient } from "../../../src/server/core/testing/read-client.ts";
import type { OperationResult, ReadLimits } from "../../../src/store/apply/index.ts";
import { noCluster, silentLogger } from "../../../src/store/apply/testing/key-space.ts";
import { SimpleTokens } from "../../../src/store/auth/index.ts";
import { openBolt } from "../../../src/store/backend/bolt/index.ts";
import { createMemoryDisk } from "../../../src/store/backend/testing/memory-backend.ts";
import { EagerClock } from "../../../src/store/mvcc/testing/eager-clock.ts";
import { importStore, planStoreImage } from "../../../src/store/snapshot/index.ts";
import type { MessageEncoder } from "../../../src/wire/grpc/index.ts";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { chance } from "../world/dice.ts";
import { type Outcome, responseLines } from "./outcome.ts";

export interface Condition {
  readonly name: string;
  /** leader and follower: every request that an appliance accepts comes from a client of this member. */
  readonly proposes?: "as leader" | "as follower";
  /** What happens between entries, now and then. */
  readonly upset?: "restart" | "crash" | "snapshot";
  readonly settings?: Partial<StateOptions>;
  readonly stepKeys?: number;
  readonly quotaBytes?: number;
  readonly readLimits?: ReadLimits;
  /** Key-values of a response beyond this size stay in the store until they are sent. */
  readonly keptBytesMax?: number;
}

export interface LogEntry {
  readonly entry: Entry;
  /** Otherwise an upstream member has proposed it. */
  readonly isFromAppliance: boolean;
}

export class Replica {
  readonly condition: Condition;
  state!: LiveState;
  /** Ranges in transactions that it has run, over all restarts. */
  ranges = 0;
  readonly #random: Random;
  readonly #clock = new EagerClock();
  readonly #log: Entry[] = [];
  #disk = createMemoryDisk();
  #proposals!: Proposals;
  #applier!: EntryApplier;
  #progress = Promise.withResolvers<void>();

  constructor(condition: Condition, random: Random) {
    this.condition = condition;
    this.#random = random;
  }

  /** Opens the state on disk, and replays the entries that it lacks. */
  async start(): Promise<void> {
    const clock = this.#clock;
    const { settings, stepKeys, readLimits, quotaBytes = 0 } = this.condition;
    const options = { ...stateOptions, pageCacheBytesMax: 1 << 30, ...settings, clock };
    const loaded = await loadState(await this.#disk.open(), options);
    const metrics = new Metrics().etcd;
    metrics.etcd_mvcc_range_total.inc = () => void this.ranges++;
    const state = new LiveState(loaded, {
      quotaBytes,
      cluster: noCluster,
      tokens: new SimpleTokens({ clock, ttlMs: 1 }),
      metrics,
      logger: silentLogger,
      stepKeys,
      readLimits,
    });
    const ignore = (): void => undefined;
    const timeoutError = () => etcdError("Timeout");
    const proposals = new Proposals({ clock: new ManualClock(), timeoutError, lost: ignore });
    this.state = state;
    this.#proposals = proposals;
    this.#applier = new EntryApplier({
      state,
      proposals,
      clock,
      logger: silentLogger,
      hashPassword: async (password) => password,
      consistentIndex: state.backend.consistentIndex.index,
      appliedIndex: 0,
      backendBacklogBytesMax: 64 << 20,
      hooks: {
        confChange: ignore,
        spaceExhausted: ignore,
        took: ignore,
        applied: () => this.#progress.resolve(),
        // In the background, as in a member: pages are replaced while later entries read them.
        raised: () => undefined,
        compacted: () => void state.store.runCompaction().catch(ignore),
        failed: (error) => this.#progress.reject(error),
      },
    });
    await this.#applyAll(this.#log);
  }

  /** @returns undefined unless a client waits for the entry at this member */
  async apply({ entry, isFromAppliance }: LogEntry): Promise<Outcome | undefined> {
    if (chance(this.#random, 100)) await this.state.backend.commit();
    if (chance(this.#random, 80)) await this.#upset();
    const outcome = isFromAppliance && this.condition.proposes ? this.#propose(entry) : undefined;
    this.#log.push(entry);
    await this.#applyAll([entry]);
    return outcome;
  }

  async stop(): Promise<void> {
    await this.#applier.stop();
    await this.state.store.close();
    await this.state.backend.commit({ sync: true });
  }

  async #applyAll(entries: readonly Entry[]): Promise<void> {
    let progress = this.#nextProgress();
    this.#applier.enqueue(entries);
    while (this.#applier.applied < this.#log.length) {
      await progress;
      progress = this.#nextProgress();
    }
  }

  #nextProgress(): Promise<void> {
    this.#progress = Promise.withResolvers();
    return this.#progress.promise;
  }

  #propose(entry: Entry): Promise<Outcome> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const proposal: Proposal = {
      id: BigInt(entry.index),
      data: entry.data,
      asLeader: false,
      startedMs: 0,
      deadlineMs: 1,
      propose: () => ({ kind: "forwarded", to: 1n }),
      resolve,
      reject,
    };
    if (this.condition.proposes === "as leader") this.#proposals.logged(proposal, entry);
    else this.#proposals.forwarded(proposal);
    return promise.then(
      (result) =>
        this.respond((largeReads, client) =>
          result ? largeReads.complete(result as OperationResult, client) : undefined,
        ),
      rejection,
    );
  }

  /** The outcome for a client that reads the whole response. */
  async respond(
    read: (largeReads: LargeReads, client: TestReadClient) => OperationResult | Promise<OperationResult> | undefined,
  ): Promise<Outcome> {
    const largeReads = new LargeReads(this.#clock, this.condition.keptBytesMax);
    const client = new TestReadClient();
    try {
      return await toOutcome(await read(largeReads, client), largeReads);
    } catch (error) {
      return rejection(error);
    } finally {
      client.close();
    }
  }

  async #upset(): Promise<void> {
    const { upset } = this.condition;
    const { store, backend } = this.state;
    if (upset === "crash") {
      await store.close();
      await backend.close();
      this.#disk.crash(this.#random.below(this.#disk.unsyncedCommits + 1));
      await this.start();
    } else if (upset === "restart") {
      await this.stop();
      await backend.close();
      await this.start();
    } else if (upset === "snapshot" && this.#log.length > 0) {
      await this.stop();
      await this.#restoreFromSnapshot();
      await backend.close();
      await this.start();
    }
  }

  async #restoreFromSnapshot(): Promise<void> {
    const clock = this.#clock;
    const snapshot = await this.state.backend.snapshot();
    const image = await planStoreImage({ snapshot, confState, clock });
    const bytes = await bytesOf(image.chunks());
    image.close();
    const read = async (at: number, length: number) => bytes.subarray(at, at + length);
    const file = await openBolt({ sizeBytes: bytes.length, read });
    this.#disk = createMemoryDisk();
    const backend = await this.#disk.open();
    const metadata = { ...snapshot.consistentIndex, confState };
    await importStore({ file, metadata, backend, clock, logger: silentLogger });
    await backend.commit({ sync: true });
    await backend.close();
  }
}

function rejection(error: unknown): Outcome {
  if (error instanceof EtcdError) return { error: error.kind };
  throw error;
}

/** Through the encoded response, as a client sees it. */
async function toOutcome(result: OperationResult | undefined, kv: LargeReads): Promise<Outcome> {
  const header = { identity: Buffer.alloc(0), revision: result?.revision ?? 0, raftTerm: 0 };
  const encode = <Result extends OperationResult>(
    encoder: MessageEncoder<Response<Result>>,
    response: Response<Result>,
  ): Promise<Buffer> => readSource(new ResponseSource(response, { length: encoder.size(response), kv, onClose() {} }));
  const { DeleteRangeResponse, PutResponse, TxnResponse } = etcdserverpb;
  switch (result?.kind) {
    case "put": {
      const responsePut = PutResponse.decode(await encode(putResponse, { header, result }));
      return { lines: responseLines({ responsePut }) };
    }
    case "deleteRange": {
      const bytes = await encode(deleteRangeResponse, { header, result });
      return { lines: responseLines({ responseDeleteRange: DeleteRangeResponse.decode(bytes) }) };
    }
    case "txn": {
      const responseTxn = TxnResponse.decode(await encode(txnResponse, { header, result }));
      return { lines: responseLines({ responseTxn }) };
    }
    default:
      return { lines: [] };
  }
}
