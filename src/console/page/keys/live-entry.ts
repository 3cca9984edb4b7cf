// Keeps the open key up to date.
import type { ByteText } from "../model/bytes.ts";
import { type Entry, readRange } from "../model/kv.ts";
import { type Live, useLive } from "../ui/live.tsx";

export interface KeyState {
  /** Undefined if there is no such key. */
  readonly entry: Entry | undefined;
  /** The key changed while it was displayed. */
  readonly isLiveUpdate: boolean;
}

/** The state stays the same object while the key is unchanged, and its value is not read again. */
export function useLiveEntry(key: ByteText): Live<KeyState> {
  return useLive<KeyState>(
    async (gateway, previous) => {
      if (previous !== undefined) {
        const [head] = (await readRange(gateway, { key, keysOnly: true })).entries;
        if (head?.modRevision === previous.entry?.modRevision) return previous;
      }
      const [entry] = (await readRange(gateway, { key })).entries;
      return { entry, isLiveUpdate: previous !== undefined };
    },
    { everyMs: 2_000 },
  );
}
