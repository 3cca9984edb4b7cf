// The effects of all acknowledged writes on the keys, by revision. A write whose response was lost in a crash is added
// once it is found to have happened.
import assert from "node:assert/strict";
import type { Change } from "./operations.ts";

/** The revision of an empty store. */
const firstRevision = 1;

export class History {
  /** Writes at known revisions that have not been compared with the watchers' events yet. */
  readonly #placed = new Map<number, readonly Change[]>();
  /** Writes whose revision only the watchers know: deletes leave none behind. */
  readonly #unplaced: (readonly Change[])[] = [];
  #revision = firstRevision;
  #highestSeen = firstRevision;
  #comparedTo = firstRevision;

  /** The store's revision, if every known write took one and nothing else did. */
  get revision(): number {
    return this.#revision;
  }

  /** Every watcher has seen all revisions up to this one. */
  get comparedTo(): number {
    return this.#comparedTo;
  }

  /** Records the revision of a response header: no later one may be lower. */
  saw(revision: number): void {
    this.#highestSeen = Math.max(this.#highestSeen, revision);
  }

  /** `revision` is undefined if unknown. */
  add(changes: readonly Change[], revision: number | undefined): void {
    if (changes.length === 0) return;
    this.#revision++;
    if (revision === undefined) {
      this.#unplaced.push(changes);
      return;
    }
    this.saw(revision);
    assert.ok(!this.#placed.has(revision), `two writes at revision ${revision}`);
    assert.ok(revision > this.#comparedTo, `a write at ${revision}, which was already compared`);
    this.#placed.set(revision, changes);
  }

  /** After a restart, when the outcome of every write is known: none is lost, and there are no others. */
  checkRevision(found: number): void {
    assert.ok(found >= this.#highestSeen, `the revision went back to ${found} from ${this.#highestSeen}`);
    assert.equal(found, this.#revision, "the revision is the number of writes");
  }

  /** Compares every watcher's events since the last comparison, by revision, and forgets them. */
  compare(watchers: readonly ReadonlyMap<number, readonly Change[]>[]): void {
    for (let revision = this.#comparedTo + 1; revision <= this.#revision; revision++) {
      const [first, ...others] = watchers.map((watched) => watched.get(revision));
      for (const other of others) {
        assert.deepEqual(other, first, `all watchers see the same at revision ${revision}`);
      }
      assert.ok(first !== undefined, `watchers saw nothing at revision ${revision}`);
      const known = this.#placed.get(revision) ?? this.#takeUnplaced(first);
      assert.deepEqual(first, known, `watchers see what was written at revision ${revision}`);
      this.#placed.delete(revision);
    }
    this.#comparedTo = this.#revision;
    assert.equal(this.#placed.size + this.#unplaced.length, 0, "every write was seen by watchers");
  }

  #takeUnplaced(changes: readonly Change[]): readonly Change[] | undefined {
    const text = JSON.stringify(changes);
    const place = this.#unplaced.findIndex((candidate) => JSON.stringify(candidate) === text);
    return place === -1 ? undefined : this.#unplaced.splice(place, 1)[0];
  }
}
