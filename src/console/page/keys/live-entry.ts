// Keeps the open key up to date.
import { useEffect, useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { type Entry, readRange } from "../model/kv.ts";
import { watch } from "../model/watch.ts";
import { useApp, useLoad } from "../ui/app.ts";

export interface KeyState {
  /** Undefined if there is no such key. */
  readonly entry: Entry | undefined;
  readonly revision: bigint;
  /** The key changed while it was displayed. */
  readonly isLiveUpdate: boolean;
}

export function useLiveEntry(key: ByteText) {
  const { gateway } = useApp();
  const loaded = useLoad(
    async (signal): Promise<KeyState> => {
      const { entries, revision } = await readRange(gateway, { key, signal });
      return { entry: entries[0], revision, isLiveUpdate: false };
    },
    [key],
  );
  const [news, setNews] = useState<KeyState>();
  const first = loaded.value;
  useEffect(() => {
    if (first === undefined) return;
    setNews(undefined);
    return watch(gateway, {
      key,
      from: first.revision + 1n,
      onEvents: (events) => {
        const { kind, entry } = events.at(-1)!;
        const isThere = kind === "put";
        setNews({ entry: isThere ? entry : undefined, revision: entry.modRevision, isLiveUpdate: true });
      },
    });
  }, [gateway, first]);
  return { state: news ?? first, error: loaded.error, reload: loaded.reload };
}
