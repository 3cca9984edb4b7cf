import { V2Error } from "./errors.ts";
import type { V2Event } from "./event.ts";
import { historyBytesDefault, historyEvents } from "./limits.ts";
import { isBelow } from "./paths.ts";

/** The events that a watcher waits for. */
export interface WatchFilter {
  readonly path: string;
  /** Whether changes to the path's descendants match too. */
  readonly isRecursive: boolean;
  /** The lowest index that matches. */
  readonly since: number;
}

const none: readonly V2Event[] = [];

/** The previous value is not counted: it is shared with an earlier event or the tree. */
function countBytes({ node }: V2Event): number {
  return node.value?.length ?? 0;
}

/** The last events, for watchers that begin in the past. */
export class V2History {
  /** The events are sorted by index. */
  readonly #events: V2Event[] = [];
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number = historyBytesDefault) {
    this.#bytesMax = bytesMax;
  }

  get events(): readonly V2Event[] {
    return this.#events;
  }

  /** The index of the oldest event, or 0 if the history is empty. */
  get firstIndex(): number {
    return this.#events[0]?.node.modifiedIndex ?? 0;
  }

  /** Adds an event from the backend without evicting any. If the size limit was lowered, the next `add` enforces it. */
  load(event: V2Event): void {
    this.#events.push(event);
    this.#bytes += countBytes(event);
  }

  /** Returns the evicted events. */
  add(event: V2Event): readonly V2Event[] {
    this.load(event);
    let outdated = 0;
    while (this.#events.length - outdated > historyEvents || this.#bytes > this.#bytesMax) {
      if (outdated === this.#events.length - 1) break;
      this.#bytes -= countBytes(this.#events[outdated++]!);
    }
    return outdated === 0 ? none : this.#events.splice(0, outdated);
  }

  /** The first event that the watcher waits for. @throws {V2Error} eventIndexCleared */
  find({ path, isRecursive, since }: WatchFilter): V2Event | undefined {
    if (since < this.firstIndex) {
      const detail = `the requested history has been cleared [${this.firstIndex}/${since}]`;
      throw new V2Error("eventIndexCleared", detail);
    }
    return this.#events.find((event) => {
      const { action, node, previous, isRefresh } = event;
      if (isRefresh || node.modifiedIndex < since) return false;
      if (node.key === path || (isRecursive && isBelow(path, node.key))) return true;
      const isGone = action === "delete" || action === "expire";
      // As in upstream etcd, this compares string prefixes, so deleting "/a" also matches a watcher of "/ab".
      return isGone && previous?.isDirectory === true && path.startsWith(previous.key);
    });
  }
}
