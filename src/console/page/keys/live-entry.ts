// Keeps the open key up to date, and tells the user's own changes from those of others.
import { useEffect, useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { type Entry, readKey, readRange } from "../model/kv.ts";
import { watchOwnWrites } from "../model/transactions.ts";
import { type Live, useLive } from "../ui/live.tsx";

export interface KeyState {
  /** Undefined if there is no such key. It stays the same object while the key is unchanged. */
  readonly entry: Entry | undefined;
  /** The entry may be from before a write of this page, so no action may start from it. */
  readonly isSettling: boolean;
  /** Somebody else has changed the key while it was displayed. */
  readonly isLiveUpdate: boolean;
}

/** This is a new object whenever a write to the key starts or ends. */
interface OwnWrites {
  readonly running: number;
  /** The key's mod revision after the last successful write, or 0 after a deletion. */
  readonly modRevision: bigint | undefined;
}

function useOwnWrites(key: ByteText): OwnWrites {
  const [writes, setWrites] = useState<OwnWrites>({ running: 0, modRevision: undefined });
  useEffect(
    () =>
      watchOwnWrites(async (write) => {
        const effect = write.findEffect(key);
        if (effect === undefined) return;
        setWrites((writes) => ({ ...writes, running: writes.running + 1 }));
        const revision = await write.revision;
        const left = revision !== undefined && effect === "delete" ? 0n : revision;
        setWrites(({ running, modRevision }) => ({ running: running - 1, modRevision: left ?? modRevision }));
      }),
    [key],
  );
  return writes;
}

interface LoadedEntry {
  readonly entry: Entry | undefined;
  readonly hasChanged: boolean;
  /** As of the start of the read. */
  readonly writes: OwnWrites;
}

export function useLiveEntry(key: ByteText): Live<KeyState> {
  const writes = useOwnWrites(key);
  const live = useLive<LoadedEntry>(
    async (gateway, previous) => {
      // The value may be large, so it is read again only if it has changed.
      if (previous !== undefined) {
        const [head] = (await readRange(gateway, { key, keysOnly: true })).entries;
        if (head?.modRevision === previous.entry?.modRevision) return { ...previous, writes };
      }
      return { entry: await readKey(gateway, key), hasChanged: previous !== undefined, writes };
    },
    { everyMs: 2_000, inputs: [writes] },
  );
  if (live.value === undefined) return { ...live, value: undefined };
  const { entry, hasChanged } = live.value;
  const isSettling = writes.running > 0 || live.value.writes !== writes;
  const isOwn = (entry?.modRevision ?? 0n) === writes.modRevision;
  return { ...live, value: { entry, isSettling, isLiveUpdate: hasChanged && !isSettling && !isOwn } };
}
