// Watches. A watch resumes after a reconnect without gaps or duplicates.
import { type Gateway, isConnectionFailure, isLoginMissing, RejectedError } from "./gateway.ts";
import { type Entry, type JsonEntry, type JsonHeader, type KeyRange, readRange, toEntry, toJsonRange } from "./kv.ts";
import { backOff } from "./live-data.ts";

export interface KeyEvent {
  readonly kind: "put" | "delete";
  /** For a deletion, only the key and the revision are set. */
  readonly entry: Entry;
  readonly previous: Entry | undefined;
}

interface WatchOptions extends KeyRange {
  /** The start revision. If absent, only future changes are reported. */
  readonly from?: bigint | undefined;
  /** Report only deletions, without previous values. */
  readonly isForDeletions?: boolean;
  /** Called with the revision from which changes are reported. */
  readonly onStart?: (revision: bigint) => void;
  readonly onEvents: (events: readonly KeyEvent[]) => void;
  /** Called when the server reports that all events so far were sent. If set, progress is requested periodically. */
  readonly onProgress?: () => void;
  /** History before this revision is compacted. The watch resumes there. */
  readonly onCompacted?: (revision: bigint) => void;
  /** The connection is lost. `onStart` is called again when the watch has resumed. */
  readonly onInterrupted?: () => void;
  /** The server rejected the watch, which is now closed. */
  readonly onRejected?: (error: unknown) => void;
}

interface JsonWatchResponse {
  readonly result?: {
    readonly header?: JsonHeader;
    readonly created?: boolean;
    readonly canceled?: boolean;
    readonly cancel_reason?: string;
    readonly compact_revision?: string;
    readonly events?: readonly { readonly type?: "DELETE"; readonly kv: JsonEntry; readonly prev_kv?: JsonEntry }[];
  };
  readonly error?: { readonly code?: number; readonly message?: string };
}

const retryPauseMs = 1000;
/** Progress requests are repeated at this interval, because some versions drop them while a watch catches up. */
const progressPauseMs = 300;

export function watch(gateway: Gateway, options: WatchOptions): () => void {
  const running = new RunningWatch(gateway, options);
  return () => running.close();
}

class RunningWatch {
  readonly #gateway: Gateway;
  readonly #options: WatchOptions;
  #next: bigint | undefined;
  #socket: WebSocket | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;
  #failures = 0;

  constructor(gateway: Gateway, options: WatchOptions) {
    this.#gateway = gateway;
    this.#options = options;
    this.#next = options.from;
    this.#open();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#socket?.close();
  }

  #open(): void {
    const old = this.#socket;
    this.#socket = undefined;
    old?.close();
    this.#gateway.socket("watch").then(
      (socket) => this.#use(socket),
      (error: unknown) => this.#reject(error),
    );
  }

  #use(socket: WebSocket): void {
    this.#socket = socket;
    if (this.#isClosed) socket.close();
    socket.onopen = () => {
      const start = this.#next === undefined ? {} : { start_revision: String(this.#next) };
      const wanted = this.#options.isForDeletions ? { filters: ["NOPUT"] } : { prev_kv: true };
      const request = { ...toJsonRange(this.#options), ...start, ...wanted };
      socket.send(JSON.stringify({ create_request: request }));
    };
    socket.onmessage = ({ data }) => this.#onMessage(JSON.parse(String(data)) as JsonWatchResponse);
    socket.onclose = () => {
      if (socket !== this.#socket || this.#isClosed) return;
      this.#options.onInterrupted?.();
      this.#reconnect();
    };
  }

  /**
   * A read of the same keys reveals why the watch ended, prompts for a login if needed, and waits while the server is
   * unreachable.
   */
  #reconnect(): void {
    clearTimeout(this.#timer);
    if (this.#isClosed) return;
    const pauseMs = backOff(retryPauseMs, ++this.#failures);
    readRange(this.#gateway, { ...this.#options, limit: 1, keysOnly: true }).then(
      () => this.#later(pauseMs, () => this.#open()),
      (error: unknown) =>
        isConnectionFailure(error) ? this.#later(pauseMs, () => this.#reconnect()) : this.#reject(error),
    );
  }

  #later(pauseMs: number, action: () => void): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) this.#timer = setTimeout(action, pauseMs);
  }

  #reject(error: unknown): void {
    if (this.#isClosed) return;
    this.close();
    this.#options.onRejected?.(error);
  }

  #onMessage({ result, error }: JsonWatchResponse): void {
    if (this.#isClosed) return;
    if (result === undefined) {
      // The socket closes after an error, and `#reconnect` finds the reason.
      if (error?.code === 7) this.#reject(new RejectedError({ code: 7, message: error.message ?? "" }));
      return;
    }
    if (result.canceled) {
      this.#onCancelled(result);
      return;
    }
    const revision = BigInt(result.header?.revision ?? 0);
    if (result.created) {
      this.#next ??= revision + 1n;
      this.#failures = 0;
      this.#options.onStart?.(this.#next);
      if (this.#options.onProgress !== undefined) this.#requestProgress();
      return;
    }
    const events = result.events ?? [];
    if (events.length === 0) {
      this.#options.onProgress?.();
      return;
    }
    this.#next = BigInt(events.at(-1)!.kv.mod_revision ?? 0) + 1n;
    this.#options.onEvents(events.map(toEvent));
  }

  #onCancelled(result: NonNullable<JsonWatchResponse["result"]>): void {
    const compacted = BigInt(result.compact_revision ?? 0);
    if (compacted === 0n) {
      const message = result.cancel_reason ?? "";
      const error = new RejectedError({ code: /permission/.test(message) ? 7 : 2, message });
      if (isLoginMissing(error)) this.#socket?.close();
      else this.#reject(error);
      return;
    }
    this.#next = compacted;
    this.#options.onCompacted?.(compacted);
    this.#open();
  }

  #requestProgress(): void {
    if (this.#socket?.readyState !== WebSocket.OPEN) return;
    this.#socket.send(JSON.stringify({ progress_request: {} }));
    this.#later(progressPauseMs, () => this.#requestProgress());
  }
}

function toEvent(event: { readonly type?: "DELETE"; readonly kv: JsonEntry; readonly prev_kv?: JsonEntry }): KeyEvent {
  return {
    kind: event.type === "DELETE" ? "delete" : "put",
    entry: toEntry(event.kv),
    previous: event.prev_kv === undefined ? undefined : toEntry(event.prev_kv),
  };
}
