import { prefixEnd } from "../../../platform/base/index.ts";
import {
  type Change,
  type Cursor,
  decodeKeyValue,
  type Payload,
  type Store,
  type WriteResult,
} from "../../../store/mvcc/index.ts";
import type { LiveState } from "./live-state.ts";

/** Key-values read at a time. */
const stepRecords = 1_000;

/** Number and size of the current key-values below a prefix. All key-values are read once; then changes are added. */
export class PrefixSize {
  readonly #state: Pick<LiveState, "store" | "onChanges">;
  readonly #prefix: string;
  readonly #stopListening: () => void;
  #bytes = 0;
  /** The sequence number of the latest scan. An earlier scan that is still running discards its results. */
  #counts = 0;
  #isCounted = false;
  /** Resolves when the latest scan has ended. */
  #counting: Promise<void> = Promise.resolve();

  constructor(state: Pick<LiveState, "store" | "onChanges">, prefix: string) {
    this.#state = state;
    this.#prefix = prefix;
    this.#stopListening = state.onChanges((_revision, written) => this.#onChanges(written));
    this.#recount();
  }

  /** Size of keys and values; undefined until they are counted. */
  get bytes(): number | undefined {
    return this.#isCounted ? this.#bytes : undefined;
  }

  /** Resolves when `bytes` is known, or cannot be because the store is closed. */
  async counted(): Promise<void> {
    for (let awaited: unknown; !this.#isCounted && awaited !== this.#counting; await awaited) {
      awaited = this.#counting;
    }
  }

  get keys(): number {
    const found = this.#state.store.range({ ...this.#query, countOnly: true });
    return found.kind === "found" ? found.count : 0;
  }

  /** Number and size of those keys that exist. */
  async sizeOf(keys: Iterable<string>): Promise<{ readonly keys: number; readonly bytes: number }> {
    const size = { keys: 0, bytes: 0 };
    for (const key of keys) {
      const { store } = this.#state;
      const query = { key, end: "", revision: 0, limit: 1, countOnly: false };
      const { payloads } = await store.whenLoaded(() => store.range(query));
      if (payloads[0] === undefined) continue;
      size.keys++;
      size.bytes += countBytes(payloads[0]);
    }
    return size;
  }

  stop(): void {
    this.#stopListening();
    this.#counts++;
  }

  get #query() {
    const key = this.#prefix === "" ? "\0" : this.#prefix;
    const end = prefixEnd(Buffer.from(this.#prefix, "latin1")).toString("latin1");
    return { key, end, revision: 0, limit: 0, countOnly: false };
  }

  #recount(): void {
    this.#counting = this.#count();
  }

  async #count(): Promise<void> {
    const count = ++this.#counts;
    this.#isCounted = false;
    // Changes from now on are added separately.
    this.#bytes = 0;
    const cursor = this.#state.store.cursor(this.#query);
    try {
      await this.#countAll(cursor, () => this.#counts === count);
    } catch {
      // The store was closed or replaced; a replacement starts a new count.
    } finally {
      cursor.close();
    }
  }

  async #countAll(cursor: Cursor, isWanted: () => boolean): Promise<void> {
    for (;;) {
      const payloads = await cursor.next(stepRecords);
      if (!isWanted()) return;
      for (const payload of payloads) this.#bytes += countBytes(payload);
      if (payloads.length > 0) continue;
      this.#isCounted = true;
      return;
    }
  }

  #onChanges(written: WriteResult | undefined): void {
    if (written === undefined || written.span !== undefined) {
      this.#recount();
      return;
    }
    /** The last change of each key. A transaction may change a key more than once. */
    const last = new Map<string, Change>();
    for (const change of written.changes) {
      if (!change.key.startsWith(this.#prefix)) continue;
      if (!last.has(change.key) && !change.isCreate) this.#subtractPrevious(this.#state.store, change);
      last.set(change.key, change);
    }
    for (const change of last.values()) {
      if (change.kind === "put") this.#bytes += countBytes(change.payload);
    }
  }

  /** Subtracts the previous key-value, which may have to be loaded first. */
  #subtractPrevious(store: Store, { key, main }: Change): void {
    const before = store.at(key, main - 1);
    if (before === undefined) return;
    if (!("kind" in before)) {
      this.#bytes -= countBytes(before);
      return;
    }
    const count = this.#counts;
    store
      .whenLoaded(() => store.at(key, main - 1))
      .then((found) => {
        if (this.#counts !== count) return;
        if (found === undefined) this.#recount();
        else this.#bytes -= countBytes(found);
      })
      .catch(() => undefined);
  }
}

function countBytes(payload: Payload): number {
  const { key, value } = decodeKeyValue(payload);
  return key.length + value.length;
}
