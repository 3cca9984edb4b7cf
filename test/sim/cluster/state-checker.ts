import type { Member } from "../../../src/server/core/index.ts";
import { decodePayload } from "../../../src/server/core/index.ts";
import type { Change, RevisionRecord } from "../../support/history/records.ts";
import { SimulationFailure } from "./failure.ts";

type Written = NonNullable<Parameters<Parameters<Member["kv"]["onChanges"]>[0]>[1]>;

/** The changes that members apply: the same for all of them, which makes them the cluster's true history. */
export class StateChecker {
  readonly #now: () => number;
  readonly #revisions: RevisionRecord[] = [];
  /** Hash and the member that had it first, by revision and compacted revision. */
  readonly #hashes = new Map<string, { readonly hash: number; readonly who: string }>();
  /** Revision by applied index. */
  readonly #positions = new Map<number, { readonly revision: number; readonly who: string }>();

  /** Users and roles by auth revision. */
  readonly #accounts = new Map<number, { readonly accounts: string; readonly who: string }>();

  constructor(now: () => number) {
    this.#now = now;
  }

  get revisions(): readonly RevisionRecord[] {
    return this.#revisions;
  }

  get lastRevision(): number {
    return this.#revisions.at(-1)?.revision ?? firstRevision;
  }

  applied(who: string, { revision, changes }: Written): void {
    const found = changes.map(({ kind, key, payload }): Change => {
      const value = kind === "put" ? decodePayload(payload).value.toString("latin1") : undefined;
      return { key, value };
    });
    const known = this.#revisions[revision - firstRevision - 1];
    if (known === undefined && revision === this.lastRevision + 1) {
      this.#revisions.push({ revision, changes: found, seenMs: this.#now() });
      return;
    }
    if (JSON.stringify(known?.changes) === JSON.stringify(found)) return;
    throw new SimulationFailure(
      "members apply the same",
      `${who} has ${JSON.stringify(found)} at revision ${revision}, others ${JSON.stringify(known?.changes)}`,
    );
  }

  /** A member that has applied this many entries is at this revision. */
  position(who: string, { index, revision }: { index: number; revision: number }): void {
    const known = this.#positions.get(index);
    if (known === undefined) this.#positions.set(index, { revision, who });
    else if (known.revision !== revision) {
      throw new SimulationFailure(
        "equal indexes mean equal revisions",
        `at index ${index}, ${who} is at revision ${revision}, ${known.who} at ${known.revision}`,
      );
    }
  }

  accounts(who: string, found: { readonly revision: number; readonly accounts: string }): void {
    const { revision, accounts } = found;
    const known = this.#accounts.get(revision);
    if (known === undefined) this.#accounts.set(revision, { accounts, who });
    else if (known.accounts !== accounts) {
      throw new SimulationFailure(
        "equal auth revisions have equal users and roles",
        `revision ${revision}: ${who} has ${accounts}, ${known.who} has ${known.accounts}`,
      );
    }
  }

  hashed(
    who: string,
    response: { readonly hash: number; readonly hashRevision: number; readonly compactRevision: number },
  ): void {
    const { hash, hashRevision, compactRevision } = response;
    const name = `revision ${hashRevision}, compacted ${compactRevision}`;
    const known = this.#hashes.get(name);
    if (known === undefined) this.#hashes.set(name, { hash, who });
    else if (known.hash !== hash) {
      throw new SimulationFailure(
        "equal revisions have equal hashes",
        `${name}: ${who} has ${hash}, ${known.who} has ${known.hash}`,
      );
    }
  }
}

/** Revision of an empty store. */
const firstRevision = 1;
