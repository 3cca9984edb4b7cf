// All requests and responses of clients, and what a store must hold after a cut: exactly the writes up to its revision,
// including every acknowledged one.
import { monotonicMs } from "../recorder/trace.ts";

export interface Change {
  readonly key: string;
  /** Undefined: deleted. */
  readonly value: Buffer | undefined;
  readonly lease: bigint;
}

interface Write {
  readonly changes: readonly Change[];
  readonly sentMs: number;
  answer: { readonly atMs: number; readonly revision: number } | undefined;
}

interface LeaseLife {
  readonly id: bigint;
  granted: { readonly sentMs: number; readonly answeredMs: number | undefined };
  revoked: { readonly sentMs: number; readonly answeredMs: number | undefined } | undefined;
}

export interface FoundKeyValue {
  readonly value: Buffer;
  readonly lease: bigint;
  readonly modRevision: number;
}

export interface FoundStore {
  readonly revision: number;
  readonly pairs: ReadonlyMap<string, FoundKeyValue>;
  readonly leases: ReadonlySet<bigint>;
}

export class History {
  readonly #writes: Write[] = [];
  readonly #leases = new Map<bigint, LeaseLife>();

  /** @param send - resolves with the revision of the write; undefined if its outcome is unknown */
  async write(changes: readonly Change[], send: () => Promise<number | undefined>): Promise<boolean> {
    const write: Write = { changes, sentMs: monotonicMs(), answer: undefined };
    this.#writes.push(write);
    const revision = await send();
    if (revision === undefined) return false;
    write.answer = { atMs: monotonicMs(), revision };
    return true;
  }

  async grant(id: bigint, send: () => Promise<boolean>): Promise<boolean> {
    const sentMs = monotonicMs();
    const lease: LeaseLife = { id, granted: { sentMs, answeredMs: undefined }, revoked: undefined };
    this.#leases.set(id, lease);
    const isDone = await send();
    if (isDone) lease.granted = { sentMs, answeredMs: monotonicMs() };
    return isDone;
  }

  /** The same request deletes the keys of the lease: they are recorded as a separate write. */
  async revoke(id: bigint, send: () => Promise<boolean>): Promise<boolean> {
    const lease = this.#leases.get(id)!;
    const sentMs = monotonicMs();
    lease.revoked = { sentMs, answeredMs: undefined };
    const isDone = await send();
    if (isDone) lease.revoked = { sentMs, answeredMs: monotonicMs() };
    return isDone;
  }

  get acknowledged(): number {
    return this.#writes.filter(({ answer: response }) => response !== undefined).length;
  }

  /** What is wrong with a store found after a cut; [] if nothing is. */
  problems(found: FoundStore, cutMs: number): string[] {
    const problems = this.#leaseProblems(found, cutMs);
    const lastRevision = this.revisionAcknowledged(cutMs);
    if (found.revision < lastRevision) {
      problems.push(`revision ${found.revision}, but ${lastRevision} was acknowledged`);
    }
    const expected = this.#pairsAt(found.revision);
    const keys = new Set([...expected.keys(), ...found.pairs.keys()]);
    const wrong = [...keys].filter((key) => {
      const pair = found.pairs.get(key);
      return !isSame(expected.get(key), pair) && !this.#mayBe(key, pair, cutMs);
    });
    if (wrong.length > 0) {
      const key = wrong[0]!;
      const [wanted, got] = [expected.get(key), found.pairs.get(key)].map(pairText);
      problems.push(
        `${wrong.length} of ${keys.size} keys are not as of revision ${found.revision}: ${key} is ${got}; expected ${wanted}`,
      );
    }
    return problems;
  }

  revisionAcknowledged(cutMs: number): number {
    let revision = 1;
    for (const { answer: response } of this.#writes) {
      if (response !== undefined && response.atMs < cutMs) {
        revision = Math.max(revision, response.revision);
      }
    }
    return revision;
  }

  #leaseProblems({ leases }: FoundStore, cutMs: number): string[] {
    const isBefore = (ms: number | undefined) => ms !== undefined && ms < cutMs;
    return [...this.#leases.values()].flatMap(({ id, granted, revoked }) => {
      const isThere = leases.has(id);
      if (isThere && isBefore(revoked?.answeredMs)) return [`lease ${id} is there, but was revoked`];
      if (!isThere && isBefore(granted.answeredMs) && !isBefore(revoked?.sentMs)) {
        return [`lease ${id} is lost`];
      }
      return [];
    });
  }

  #pairsAt(revision: number): Map<string, FoundKeyValue> {
    const pairs = new Map<string, FoundKeyValue>();
    const done = this.#writes
      .filter(({ answer: response }) => response !== undefined && response.revision <= revision)
      .sort((a, b) => a.answer!.revision - b.answer!.revision);
    for (const { changes, answer: response } of done) {
      for (const { key, value, lease } of changes) {
        if (value === undefined) pairs.delete(key);
        else pairs.set(key, { value, lease, modRevision: response!.revision });
      }
    }
    return pairs;
  }

  /** Whether a write without a response explains what was found. */
  #mayBe(key: string, found: FoundKeyValue | undefined, cutMs: number): boolean {
    return this.#writes.some(
      ({ answer: response, sentMs, changes }) =>
        response === undefined &&
        sentMs < cutMs &&
        changes.some(
          (change) =>
            change.key === key &&
            (change.value === undefined ? found === undefined : found?.value.equals(change.value)),
        ),
    );
  }
}

function isSame(expected: FoundKeyValue | undefined, found: FoundKeyValue | undefined): boolean {
  if (expected === undefined || found === undefined) return expected === found;
  return (
    expected.modRevision === found.modRevision && expected.lease === found.lease && expected.value.equals(found.value)
  );
}

function pairText(pair: FoundKeyValue | undefined): string {
  if (pair === undefined) return "missing";
  return `${pair.value.length} bytes of revision ${pair.modRevision}`;
}
