import type { V2Event } from "./event.ts";
import type { WatchFilter } from "./history.ts";
import { childPath, isBelow, isHiddenFrom, splitPath } from "./paths.ts";

export interface V2Watcher extends WatchFilter {
  /** The lowest index that matches. It is advanced when the store is replaced, so that no event is sent twice. */
  since: number;
  /** The watcher receives all events, not only the first. */
  readonly isStream: boolean;
  /** Called synchronously; must not throw. */
  onEvent(event: V2Event): void;
  /** Called when the watcher may have missed an event. It receives no more. */
  lost(): void;
}

/** Watchers, indexed by path. */
export class Watchers {
  readonly #byPath = new Map<string, Set<V2Watcher>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  *all(): Generator<V2Watcher> {
    for (const watchers of this.#byPath.values()) yield* watchers;
  }

  add(watcher: V2Watcher): void {
    const others = this.#byPath.get(watcher.path);
    if (others === undefined) this.#byPath.set(watcher.path, new Set([watcher]));
    else others.add(watcher);
    this.#size++;
  }

  delete(watcher: V2Watcher): void {
    const watchers = this.#byPath.get(watcher.path);
    if (!watchers?.delete(watcher)) return;
    this.#size--;
    if (watchers.size === 0) this.#byPath.delete(watcher.path);
  }

  /** Notifies the watchers of the node and of its ancestors. */
  notify(event: V2Event): void {
    if (this.#size === 0) return;
    let path = "/";
    this.#notifyAt(path, event, false);
    for (const part of splitPath(event.node.key)) {
      path = childPath(path, part);
      this.#notifyAt(path, event, false);
    }
  }

  /**
   * Notifies the watchers of a removed node and of its descendants. `notify` sends the event a second time to a stream
   * on the node itself, as upstream etcd does.
   */
  notifyRemoved(event: V2Event, wasThere: (path: string) => boolean): void {
    if (this.#size === 0) return;
    const { key } = event.node;
    this.#notifyAt(key, event, true);
    // A key has no descendants, so the scan of all watched paths is needed only for a directory.
    if (event.previous?.isDirectory !== true) return;
    for (const path of [...this.#byPath.keys()]) {
      if (isBelow(key, path) && wasThere(path)) this.#notifyAt(path, event, true);
    }
  }

  #notifyAt(path: string, event: V2Event, isGone: boolean): void {
    const { key, modifiedIndex } = event.node;
    for (const watcher of this.#byPath.get(path) ?? []) {
      const isInterested = watcher.isRecursive || key === path || isGone;
      if (!isInterested || modifiedIndex < watcher.since) continue;
      if (key !== path && isHiddenFrom(path, key)) continue;
      if (!watcher.isStream) this.delete(watcher);
      watcher.onEvent(event);
    }
  }
}
