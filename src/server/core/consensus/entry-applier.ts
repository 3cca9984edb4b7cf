import { assert, type Clock, EtcdError, etcdError, type Logger } from "../../../platform/base/index.ts";
import { type Entry, EntryType } from "../../../raft/index.ts";
import {
  applyRequest,
  applyV2,
  findPlaintextPassword,
  isRaiseEntry,
  type ReplicatedState,
  Unfinished,
  withPasswordHash,
} from "../../../store/apply/index.ts";
import type { PageLease } from "../../../store/mvcc/index.ts";
import { decodeEntry, type EntryContent, etcdserverpb, raftpb } from "../../../wire/protobuf/index.ts";
import { applySliceMs, entrySpillBytes, longEntryMs } from "../options/limits.ts";
import { ApplyError, describeEntry } from "./apply-error.ts";
import type { Proposal, Proposals } from "./proposals.ts";

type InternalRaftRequest = etcdserverpb.InternalRaftRequest;
const { ConfChange } = raftpb;
const { AlarmType } = etcdserverpb;

/** Handles configuration changes and the effects of applied entries. */
interface ApplierHooks {
  /**
   * Applies a ConfChange or ConfChangeV2; `isNew` is false if the backend already contains its effect. Returns the
   * result for the proposer; throws an EtcdError to reject it.
   */
  confChange(entry: Entry, isNew: boolean): unknown;
  /** Everything up to `index` is applied; called once per slice. */
  applied(index: number): void;
  /** A request was rejected because the store is full. */
  spaceExhausted(): void;
  /** A compaction was applied: its data must be removed. */
  compacted(): void;
  /** An entry that raises the revision was applied, or was skipped because the backend has its effect. */
  raised(isNew: boolean): void;
  /** State may be damaged: the member must stop. */
  failed(error: unknown): void;
  /** Reports how long it took to apply one request. */
  took(request: InternalRaftRequest, durationMs: number, rejection: EtcdError | undefined): void;
}

interface ApplierDeps {
  readonly state: ReplicatedState;
  readonly proposals: Proposals;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly hooks: ApplierHooks;
  /** Hashes a password for storage. */
  hashPassword(password: string): Promise<string>;
  /** Entries up to here are already in the backend: only configuration changes are applied again. */
  readonly consistentIndex: number;
  /** The index at which the applier starts. The first enqueued entry must directly follow it. */
  readonly appliedIndex: number;
  /** The term of the entry at that index. @default 0 */
  readonly appliedTerm?: number;
  /** Maximum size of unwritten changes; above it applying waits for the disk. */
  readonly backendBacklogBytesMax: number;
}

/** An entry that is being applied. */
interface PendingEntry {
  readonly entry: Entry;
  /** The decoded request. It is undefined for configuration changes, empty entries and entries already in the store. */
  readonly content: EntryContent | undefined;
  /** The proposal of the client that waits for it on this member. */
  readonly proposal: Proposal | undefined;
}

/** A complete state that replaces the entries up to an index. */
interface Replacement {
  readonly index: number;
  readonly term: number;
  replace(): Promise<void>;
  readonly done: PromiseWithResolvers<void>;
}

/**
 * Applies committed entries in order, in slices that leave the event loop free in between, and settles their proposals.
 * The only writer of replicated state.
 */
export class EntryApplier {
  readonly #deps: ApplierDeps;
  #skipUntil: number;
  #replacement: Replacement | undefined;
  #queue: Entry[] = [];
  #at = 0;
  #running = false;
  #stopped = false;
  #applied: number;
  #appliedTerm: number;
  #nowMs = 0;
  #steps = 0;
  /** Settles when the current run ends. */
  #idle: Promise<void> = Promise.resolve();
  #isInEntry = false;

  constructor(deps: ApplierDeps) {
    this.#deps = deps;
    this.#skipUntil = deps.consistentIndex;
    this.#applied = deps.appliedIndex;
    this.#appliedTerm = deps.appliedTerm ?? 0;
  }

  /** Index of the last entry applied. */
  get applied(): number {
    return this.#applied;
  }

  get appliedTerm(): number {
    return this.#appliedTerm;
  }

  /** Increases while a long entry makes progress. */
  get steps(): number {
    return this.#steps;
  }

  enqueue(entries: readonly Entry[]): void {
    for (const entry of entries) this.#queue.push(entry);
    if (!this.#running) this.#run();
  }

  /**
   * Calls `replace` between two entries, to install the state as of `index`. Queued entries up to that index are
   * dropped. The promise rejects if `replace` fails or the applier stops first.
   */
  replaceState(
    { index, term }: { readonly index: number; readonly term: number },
    replace: () => Promise<void>,
  ): Promise<void> {
    if (this.#stopped) return Promise.reject(etcdError("Stopped"));
    assert(this.#replacement === undefined, "one state is replaced at a time");
    assert(index > this.#applied, "a state is replaced by a newer one");
    const done = Promise.withResolvers<void>();
    this.#replacement = { index, term, replace, done };
    if (!this.#running) this.#run();
    return done.promise;
  }

  /** Stops applying entries. Resolves once no entry is partly applied, so that the backend can be committed safely. */
  stop(): Promise<void> {
    this.#stopped = true;
    this.#replacement?.done.reject(etcdError("Stopped"));
    this.#replacement = undefined;
    return this.#isInEntry ? this.#idle : Promise.resolve();
  }

  #run(): void {
    this.#running = true;
    this.#idle = this.#slices().catch((error: unknown) => this.#fail(error));
  }

  #fail(error: unknown): void {
    void this.stop();
    this.#deps.hooks.failed(error);
  }

  /** Works through the queue. It runs synchronously until it has to wait, which most batches never do. */
  async #slices(): Promise<void> {
    const { clock, state } = this.#deps;
    let sliceStartMs = clock.monotonicMs();
    this.#nowMs = sliceStartMs;
    while (this.#hasWork() && !this.#stopped) {
      if (this.#replacement !== undefined) {
        await this.#replace(this.#replacement);
        continue;
      }
      const entry = this.#queue[this.#at]!;
      let content: EntryContent | undefined;
      try {
        content = this.#decode(entry);
        const hashing = this.#hashPassword(content);
        if (hashing !== undefined) {
          content = await hashing;
          if (this.#stopped) break;
        }
        const rest = this.#apply(entry, content);
        if (rest !== undefined) await rest;
      } catch (cause) {
        // Report the failure synchronously, before a backend commit can start with the partly applied entry.
        this.#fail(new ApplyError(describeEntry(entry, content), cause));
        return;
      }
      if (this.#stopped) break;
      const backlogged = state.backend.pendingBytes > this.#deps.backendBacklogBytesMax;
      if (backlogged || this.#nowMs - sliceStartMs > applySliceMs || clock.preempts?.()) {
        this.#endSlice();
        await (backlogged ? state.backend.commit() : clock.yield());
        sliceStartMs = clock.monotonicMs();
        this.#nowMs = sliceStartMs;
      }
    }
    this.#endSlice();
    // The flag is cleared in the same tick as the last check of the queue, so any later entry starts a new run.
    this.#running = false;
  }

  #hasWork(): boolean {
    return this.#replacement !== undefined || this.#at < this.#queue.length;
  }

  async #replace(replacement: Replacement): Promise<void> {
    const { index, term, replace, done } = replacement;
    this.#endSlice();
    try {
      await replace();
    } catch (error) {
      this.#replacement = undefined;
      done.reject(error);
      return;
    }
    this.#replacement = undefined;
    this.#queue = this.#queue.filter((entry) => entry.index > index);
    this.#applied = index;
    this.#appliedTerm = term;
    this.#skipUntil = index;
    this.#reportApplied();
    done.resolve();
  }

  /**
   * Replaces a plaintext password, as members of 3.4 propose it, by its hash.
   * @returns undefined if the entry has no plaintext password
   */
  #hashPassword(content: EntryContent | undefined): Promise<EntryContent> | undefined {
    if (content?.kind !== "v3") return undefined;
    const password = findPlaintextPassword(content.request);
    if (password === undefined) return undefined;
    this.#endSlice();
    return this.#deps
      .hashPassword(password)
      .then((hash) => ({ kind: "v3", request: withPasswordHash(content.request, hash) }));
  }

  /** @returns a promise if the entry takes more than one step */
  #apply(entry: Entry, content: EntryContent | undefined): Promise<void> | undefined {
    assert(entry.index === this.#applied + 1, "entries are applied in order");
    const proposal = this.#deps.proposals.take(entry) ?? this.#forwardedProposal(entry, content);
    const taken = { entry, content, proposal };
    const result = this.#resultOf(taken);
    if (result instanceof Unfinished) return this.#applyRest(taken, result);
    this.#settle(taken, result);
    return undefined;
  }

  /**
   * Runs the remaining steps of a long entry. Backend commits are blocked (`hold`) until the last step, and stay
   * blocked if a step fails, because a partial entry must never be committed. The entry's records are spilled to disk
   * meanwhile, so that memory use does not grow with the amount written.
   */
  async #applyRest(taken: PendingEntry, unfinished: Unfinished): Promise<void> {
    const { clock, logger, state } = this.#deps;
    const release = state.backend.hold();
    this.#isInEntry = true;
    // Report the earlier entries as applied.
    this.#endSlice();
    let warnAtMs = clock.monotonicMs() + longEntryMs;
    // Loaded pages stay pinned until the read succeeds. Otherwise each load could evict the pages of the previous load,
    // and the read would never finish.
    const pages: PageLease[] = [];
    const spillBytes = Math.min(entrySpillBytes, this.#deps.backendBacklogBytesMax);
    let spillAtBytes = spillBytes;
    let result: unknown = unfinished;
    while (result instanceof Unfinished) {
      if (state.backend.pendingBytes > spillAtBytes) {
        await state.backend.spill();
        spillAtBytes = state.backend.pendingBytes + spillBytes;
      }
      if (result.missing === undefined) await clock.yield();
      else pages.push(await state.store.load(result.missing.pages));
      result = runStep(result);
      this.#steps++;
      const isReading = result instanceof Unfinished && result.missing !== undefined;
      if (!isReading) for (const lease of pages.splice(0)) lease.release();
      if (clock.monotonicMs() < warnAtMs) continue;
      // If the process is killed, this is the only record of the entry.
      logger.warn("still applying a log entry", { ...describeEntry(taken.entry, taken.content) });
      warnAtMs = Number.POSITIVE_INFINITY;
    }
    this.#settle(taken, result);
    this.#endSlice();
    this.#isInEntry = false;
    release();
  }

  /** Completes an entry. @param result its result, or the rejection */
  #settle({ entry, content, proposal }: PendingEntry, result: unknown): void {
    const { hooks, state } = this.#deps;
    const request = content?.kind === "v3" ? content.request : undefined;
    this.#applied = entry.index;
    this.#appliedTerm = entry.term;
    this.#at++;
    if (!(result instanceof EtcdError)) {
      this.#countTime(request, undefined);
      proposal?.resolve(result);
      return;
    }
    this.#countTime(request, result);
    // While the NOSPACE alarm is active, it causes such rejections itself, and need not be raised again.
    const isNewAlarm = !state.alarms.isActive(AlarmType.NOSPACE);
    if (result.kind === "NoSpace" && isNewAlarm) hooks.spaceExhausted();
    proposal?.reject(result);
  }

  /**
   * Records and reports the applied index. It must run before the applier yields: unless the backend is held, a commit
   * may then start, and its consistent index must cover all of its changes.
   */
  #endSlice(): void {
    if (this.#at === 0) return;
    const { state } = this.#deps;
    if (this.#applied > this.#skipUntil) {
      state.backend.setConsistentIndex({ index: this.#applied, term: this.#appliedTerm });
    }
    this.#queue = this.#queue.slice(this.#at);
    this.#at = 0;
    this.#reportApplied();
  }

  #reportApplied(): void {
    const { proposals, hooks } = this.#deps;
    proposals.appliedTerm(this.#appliedTerm);
    hooks.applied(this.#applied);
  }

  /**
   * The request of an entry that is not in the store yet. The proposer decodes it too, like every other member.
   * @throws {ProtobufError}
   */
  #decode(entry: Entry): EntryContent | undefined {
    if (entry.type !== EntryType.normal || entry.data.length === 0) return undefined;
    if (entry.index <= this.#skipUntil) return undefined;
    return decodeEntry(entry.data);
  }

  /** This member's proposal, if it was sent through another leader. */
  #forwardedProposal(entry: Entry, content: EntryContent | undefined): Proposal | undefined {
    const { proposals } = this.#deps;
    if (!proposals.hasForwarded || entry.data.length === 0) return undefined;
    return entry.index > this.#skipUntil ? proposals.takeForwarded(findRequestId(entry, content)) : undefined;
  }

  /** The result of an entry, or the rejection. */
  #resultOf(taken: PendingEntry): unknown {
    try {
      return this.#effectOf(taken);
    } catch (error) {
      return toRejection(error);
    }
  }

  #effectOf({ entry, content, proposal }: PendingEntry): unknown {
    const { hooks, state } = this.#deps;
    const { index } = entry;
    if (entry.type !== EntryType.normal) return hooks.confChange(entry, index > this.#skipUntil);
    if (content === undefined) return isRaiseEntry(entry) ? hooks.raised(false) : undefined;
    if (content.kind === "v2") return applyV2(state, content.request);
    const { request } = content;
    const result = applyRequest(state, request, { index, hasClient: proposal !== undefined });
    if (request.compaction !== undefined) hooks.compacted();
    if (request.raiseRevision !== undefined) hooks.raised(true);
    return result;
  }

  /** Reports the duration of an entry. Its end time is the next entry's start time, which saves a clock read. */
  #countTime(request: InternalRaftRequest | undefined, rejection: EtcdError | undefined): void {
    const startMs = this.#nowMs;
    this.#nowMs = this.#deps.clock.monotonicMs();
    if (request !== undefined) this.#deps.hooks.took(request, this.#nowMs - startMs, rejection);
  }
}

function runStep(unfinished: Unfinished): unknown {
  try {
    return unfinished.step();
  } catch (error) {
    return toRejection(error);
  }
}

function toRejection(error: unknown): EtcdError {
  if (error instanceof EtcdError) return error;
  throw error;
}

/** Returns the request id in an entry. It is 0n for a ConfChangeV2, for which no proposal waits. */
function findRequestId({ type, data }: Entry, content: EntryContent | undefined): bigint {
  if (type === EntryType.confChange) return ConfChange.decode(data).id;
  if (content === undefined) return 0n;
  if (content.kind === "v2" || content.request.id !== 0n) return content.request.id;
  return content.request.header?.id ?? content.request.v2?.id ?? 0n;
}
