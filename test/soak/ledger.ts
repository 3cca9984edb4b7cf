// Matches acknowledged writes with the events of a watch. Either may arrive first, and a matched pair is forgotten.
import assert from "node:assert/strict";
import { crc32 } from "node:zlib";

export interface Write {
  readonly revision: number;
  readonly key: string;
  readonly value: Uint8Array;
}

const digest = ({ key, value }: Write): string => `${key} ${crc32(value)}`;

/** Every revision must be one put that the watch covers. The methods throw if a write or an event is lost. */
export class Ledger {
  /** Of the last event. */
  revision: number;
  /** The last write of each key, according to the watch. */
  readonly #current = new Map<string, string>();
  readonly #awaitingEvent = new Map<number, string>();
  /** Only writes whose response was lost stay here. */
  readonly #awaitingResponse = new Map<number, string>();

  constructor(revision: number) {
    this.revision = revision;
  }

  acknowledge(write: Write): void {
    const { revision } = write;
    assert.ok(!this.#awaitingEvent.has(revision), `two writes have revision ${revision}`);
    if (revision > this.revision) this.#awaitingEvent.set(revision, digest(write));
    else assert.equal(this.#awaitingResponse.get(revision), digest(write), `the write of revision ${revision} is lost`);
    this.#awaitingResponse.delete(revision);
  }

  observe(event: Write): void {
    const { revision } = event;
    assert.equal(revision, ++this.revision, `the watch delivered revision ${revision} instead of ${this.revision}`);
    const [seen, written] = [digest(event), this.#awaitingEvent.get(revision)];
    this.#current.set(event.key, `${revision} ${seen}`);
    if (written === undefined) this.#awaitingResponse.set(revision, seen);
    else assert.equal(seen, written, `the write of revision ${revision} is lost`);
    this.#awaitingEvent.delete(revision);
  }

  /** @param stored - All keys, after the watch has caught up. */
  compare(stored: readonly Write[]): void {
    assert.deepEqual([...this.#awaitingEvent.keys()], [], "acknowledged writes have no event");
    assert.equal(stored.length, this.#current.size, "the store has lost or gained keys");
    for (const one of stored) assert.equal(`${one.revision} ${digest(one)}`, this.#current.get(one.key));
  }
}
