// Records clients for the linearizability checker where `Load` cannot: others write too, the history is compacted or
// restored, or the clients may see only some keys. The revisions of their keys are reconstructed from all that they
// saw, and the checker finds the contradictions.
import assert from "node:assert/strict";
import type { MethodDescriptor, mvccpb } from "../../../src/wire/protobuf/index.ts";
import { checkHistory, type Violation } from "./check-history.ts";
import { pairOf } from "./messages.ts";
import { asCall } from "./recorded-call.ts";
import type {
  Change,
  OperationRecord,
  Outcome,
  PutRequest,
  RangeRequest,
  RevisionRecord,
  WatchEventRecord,
  WatchRecord,
} from "./records.ts";

const violationsShownMax = 20;

export interface RecordedClient {
  readonly name: string;
  /** Rejects if the call fails. */
  call<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req): Promise<Res>;
}

type Success = Extract<Outcome, { kind: "ok" }>;
type KeyRange = Pick<RangeRequest, "key" | "end">;

let prefixes = 0;

/**
 * Only its clients may write below its prefix. A key that is written more than once needs a watcher, as a put without
 * a response could otherwise raise its version unseen.
 */
export class PartialHistory {
  /** All of its keys; `key` is their prefix. */
  readonly range: KeyRange;
  readonly #operations: OperationRecord[] = [];
  readonly #watches: Omit<WatchRecord, "startRevision" | "lastRevision">[] = [];
  #keys = 0;

  /** Takes a new prefix below `parent`. */
  constructor(parent: string) {
    const name = `${parent}history-${prefixes++}`;
    this.range = { key: `${name}/`, end: `${name}0` };
  }

  newKey(): string {
    return `${this.range.key}${this.#keys++}`;
  }

  /** Writes a value that no other put has. @returns its revision */
  async put(client: RecordedClient, key: string, { valueBytes = 0 } = {}): Promise<number> {
    const value = `${this.#operations.length}`.padEnd(valueBytes);
    return (await this.#record(client, { kind: "put", key, value, lease: 0n })).revision;
  }

  /** A linearizable read of one key, or of all. */
  read(client: RecordedClient, key?: string): Promise<Success> {
    const range = key === undefined ? this.range : { key, end: "" };
    return this.#record(client, { kind: "range", ...range, revision: 0, serializable: false });
  }

  /**
   * A watcher of one key, or of all, which must miss nothing between its first event and its last.
   * @returns the function that records an event
   */
  addWatcher(client: string, key?: string): (kv: mvccpb.KeyValue) => void {
    const events: WatchEventRecord[] = [];
    this.#watches.push({ client, ...(key === undefined ? this.range : { key, end: "" }), events });
    return (kv) => {
      const { key, value, modRevision } = pairOf(kv);
      events.push({ key, value, revision: modRevision, seenMs: performance.now() });
    };
  }

  /** The first ones. The clients may still be running. */
  findViolations(): Violation[] {
    const watches = this.#watches
      .filter(({ events }) => events.length > 0)
      .map((one) => ({ ...one, startRevision: one.events[0]!.revision, lastRevision: one.events.at(-1)!.revision }));
    const [start, revisions] = [{ revision: 0, pairs: [] }, this.#reconstructRevisions()];
    const history = { isPartial: true, start, operations: this.#operations, revisions, watches };
    return checkHistory(history).slice(0, violationsShownMax);
  }

  assertLinearizable(): void {
    assert.deepEqual(this.findViolations(), []);
  }

  /** The outcome is unknown until the call succeeds. Even a put that fails for lack of space may have been applied. */
  async #record(client: RecordedClient, request: PutRequest | RangeRequest): Promise<Success> {
    const invocation = { client: client.name, request, invokedMs: performance.now() };
    const unknown = { kind: "unknown", error: "failed or pending" } as const;
    const index = this.#operations.push({ ...invocation, returnedMs: Number.POSITIVE_INFINITY, outcome: unknown }) - 1;
    const outcome = await asCall(request, {
      visit: async (call) => call.outcome(await client.call(call.method, call.message)),
    });
    this.#operations[index] = { ...invocation, returnedMs: performance.now(), outcome };
    return outcome;
  }

  /** If two observations of a revision differ, one is taken and the checker reports the other. */
  #reconstructRevisions(): RevisionRecord[] {
    const records = new Map<number, RevisionRecord>();
    const add = (revision: number, { seenMs, change }: { seenMs: number; change?: Change }): void => {
      if (records.get(revision)?.changes.length) return;
      records.set(revision, { revision, seenMs, changes: change ? [{ key: change.key, value: change.value }] : [] });
    };
    for (const { request, outcome, returnedMs: seenMs } of this.#operations) {
      if (outcome.kind !== "ok") continue;
      add(outcome.revision, { seenMs, ...(request.kind === "put" && { change: request }) });
      for (const change of outcome.pairs ?? []) add(change.modRevision, { seenMs, change });
    }
    for (const change of this.#watches.flatMap(({ events }) => events)) {
      add(change.revision, { seenMs: change.seenMs, change });
    }
    return [...records.values()].sort((a, b) => a.revision - b.revision);
  }
}
