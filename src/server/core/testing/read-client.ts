import { etcdError } from "../../../platform/base/index.ts";
import type { ReadClient } from "../kv/large-reads.ts";

/** A client of reads with this much memory, for which nothing waits. */
export class TestReadClient implements ReadClient {
  isCancelled = false;
  reservedBytes = 0;
  readonly memory: ReadClient["memory"];
  readonly #listeners: (() => void)[] = [];

  constructor(bytesMax: number = Number.POSITIVE_INFINITY) {
    const tryGrow = (bytes: number): boolean => {
      if (this.reservedBytes + bytes > bytesMax) return false;
      this.reservedBytes += bytes;
      return true;
    };
    this.memory = {
      tryGrow,
      isShort: false,
      grow: (bytes) => (tryGrow(bytes) ? Promise.resolve() : Promise.reject(etcdError("RequestTooManyRequests"))),
      shrink: (bytes) => void tryGrow(-bytes),
    };
  }

  onCancel(listener: () => void): void {
    this.onClosed(listener);
  }

  onClosed(listener: () => void): void {
    if (this.isCancelled) listener();
    else this.#listeners.push(listener);
  }

  close(): void {
    this.isCancelled = true;
    for (const listener of this.#listeners.splice(0)) listener();
  }
}
