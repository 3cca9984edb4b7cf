// Writes the steps of an undo, and then reads the keys to confirm the result.
import { ClientError } from "../../client/light/index.ts";
import { etcdErrors, goQuote } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { AdminError } from "../error.ts";
import type { OpenClient } from "../history/key-history.ts";
import { system } from "../system.ts";
import { judgeKey, type Rules } from "./judge-key.ts";
import { isWrite, type StoredKey, type StoredKeys, splitIntoBatches, type UndoStep } from "./plan-undo.ts";
import { collectKeys, isCompacted, queryEndedLeases, readKeys, selectKeys, toBytes } from "./read-keys.ts";

const { Txn } = services["etcdserverpb.KV"];
const { Compare, CompareResult, CompareTarget, DeleteRangeRequest, PutRequest, RangeRequest, RequestOp } = etcdserverpb;

/** Long enough for an election. */
const retryMs = 15_000;
const retryPauseMs = 100;
/** A batch has at most 1 MiB. */
const batchesAtOnce = 8;

/** What one transaction has shown about its steps. The others must be tried again. */
interface Attempt {
  /** At this revision, the keys of `done` had their planned state. */
  readonly revision: number;
  readonly done: readonly UndoStep[];
  readonly conflicts: readonly UndoStep[];
  readonly expired: readonly UndoStep[];
}

interface ApplyOptions extends Pick<Rules, "overwrites"> {
  onProgress?(text: string): void;
}

export function describeReverted(keys: number): string {
  return keys === 1 ? "1 key was reverted" : `${keys} keys were reverted`;
}

/**
 * @returns the steps as they were carried out. An addition becomes "kept" if the key was written after the plan, unless
 *   the undo `overwrites`. Any write becomes "expired" if its lease has ended after the plan.
 * @throws {AdminError} if an undo that `overwrites` meets a concurrent change, or the result differs from the steps
 * @throws {ClientError}
 */
export async function applyUndo(
  open: OpenClient,
  planned: readonly UndoStep[],
  { overwrites, onProgress }: ApplyOptions,
): Promise<UndoStep[]> {
  const verdicts = new Map<UndoStep, UndoStep["verdict"]>();
  const written: Attempt[] = [];
  const write = async (steps: readonly UndoStep[]): Promise<void> => {
    while (steps.length > 0) {
      const attempt = await writeBatch(open, steps);
      const { done, conflicts, expired } = attempt;
      if (done.length > 0) written.push(attempt);
      if (overwrites && conflicts.length > 0) throw conflictError(conflicts, written);
      for (const step of conflicts) verdicts.set(step, "kept");
      for (const step of expired) verdicts.set(step, "expired");
      steps = steps.filter((step) => !done.includes(step) && !verdicts.has(step));
    }
  };
  const batches = splitIntoBatches(planned.filter(isWrite));
  // A conflict ends an undo that overwrites, and nothing may be written after it.
  const writesAtOnce = overwrites ? 1 : batchesAtOnce;
  for (let at = 0; at < batches.length; at += writesAtOnce) {
    onProgress?.(`writing transaction ${at + 1} of ${batches.length}`);
    await Promise.all(batches.slice(at, at + writesAtOnce).map(write));
  }
  for (let at = 0; at < written.length; at += batchesAtOnce) {
    onProgress?.(`checking transaction ${at + 1} of ${written.length}`);
    await Promise.all(written.slice(at, at + batchesAtOnce).map((attempt) => confirmResult(open, attempt)));
  }
  return planned.map((step) => ({ ...step, verdict: verdicts.get(step) ?? step.verdict }));
}

/** Settles at least one of the steps. */
async function writeBatch(open: OpenClient, steps: readonly UndoStep[]): Promise<Attempt> {
  const nothing: Attempt = { revision: 0, done: [], conflicts: [], expired: [] };
  try {
    const { succeeded, header, responses } = await send(open, txnFor(steps));
    const { revision } = header!;
    if (succeeded) return { ...nothing, revision, done: steps };
    const found = new Map<string, StoredKey>();
    for (const { responseRange } of responses) collectKeys(found, responseRange!.kvs, {});
    const changed = steps.filter(({ key, now }) => found.get(key)?.modRevision !== now?.modRevision);
    // An earlier attempt may have succeeded, although its response was lost.
    const done = changed.filter((step) => isAsPlanned(step, found));
    return { ...nothing, revision, done, conflicts: changed.filter((step) => !done.includes(step)) };
  } catch (error) {
    if (!(error instanceof ClientError && error.message === etcdErrors.LeaseNotFound.message)) throw error;
    const leaseOf = ({ before }: UndoStep): string => before?.lease ?? "0";
    const ended = await queryEndedLeases(open, steps.map(leaseOf));
    if (ended.size === 0) throw error;
    return { ...nothing, expired: steps.filter((step) => ended.has(leaseOf(step))) };
  }
}

/** The transaction's comparisons make it safe to repeat. */
async function send({ client, options }: OpenClient, txn: etcdserverpb.TxnRequest): Promise<etcdserverpb.TxnResponse> {
  for (const endMs = system().monotonicMs() + retryMs; ; await system().sleep(retryPauseMs)) {
    try {
      return await client.unary(Txn, txn, options);
    } catch (error) {
      if (!(error instanceof ClientError && error.isTransient) || system().monotonicMs() > endMs) throw error;
    }
  }
}

/** The transaction writes only if no key has changed since it was read. Otherwise it reads the keys. */
function txnFor(steps: readonly UndoStep[]): etcdserverpb.TxnRequest {
  return etcdserverpb.TxnRequest.create({
    compare: steps.map(({ key, now }) =>
      Compare.create({
        key: toBytes(key),
        result: CompareResult.EQUAL,
        target: CompareTarget.MOD,
        modRevision: BigInt(now?.modRevision ?? 0),
      }),
    ),
    success: steps.map(({ key: name, before }) => {
      const key = toBytes(name);
      if (before === undefined) return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
      const requestPut = PutRequest.create({ key, value: toBytes(before.value), lease: BigInt(before.lease) });
      return RequestOp.create({ requestPut });
    }),
    failure: steps.map(({ key }) => RequestOp.create({ requestRange: RangeRequest.create({ key: toBytes(key) }) })),
  });
}

function listKeys(steps: readonly UndoStep[]): string {
  return steps.map(({ key }) => goQuote(toBytes(key))).join(", ");
}

function conflictError(changed: readonly UndoStep[], written: readonly Attempt[]): AdminError {
  const count = written.reduce((sum, { done }) => sum + done.length, 0);
  const before = count === 0 ? "nothing was written" : `${describeReverted(count)} before that`;
  return new AdminError(`${listKeys(changed)} changed concurrently, and ${before}; run the command again`);
}

/** Each batch is read at its own revision, so that later writes of other clients do not count as a failure. */
async function confirmResult(open: OpenClient, { done: steps, revision }: Attempt): Promise<void> {
  const selection = selectKeys(steps.map(({ key }) => key));
  const found = await readKeys(open, selection, revision).catch((error: unknown) => {
    // After a compaction, the transaction's own response is the only evidence that is left.
    if (!isCompacted(error)) throw error;
  });
  const wrong = found === undefined ? [] : steps.filter((step) => !isAsPlanned(step, found.keys));
  if (wrong.length > 0)
    throw new AdminError(`${listKeys(wrong)} did not get the planned state at revision ${revision}`);
}

function isAsPlanned({ key, before }: UndoStep, found: StoredKeys): boolean {
  return judgeKey(before, found.get(key), { overwrites: true, endedLeases: new Set() }) === "same";
}
