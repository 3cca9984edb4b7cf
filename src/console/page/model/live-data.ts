// The one source of the data that the page shows. It repeats each query while the page is visible and after every
// action, backs off while a query fails, and marks results that are out of date.
import { type Gateway, isConnectionFailure, LoginRequiredError } from "./gateway.ts";
import { isDenied } from "./users.ts";

export interface LiveQuery<T> {
  /** `gateway` aborts its calls when the result is no longer wanted. `previous` can save the query work. */
  readonly load: (gateway: Gateway, previous: T | undefined) => Promise<T>;
  /** "once" is for a result that must not change, such as the preview that a user confirms. */
  readonly everyMs: number | "once";
  /** The query rests at least this many times as long as it has taken, which limits its load on the cluster. */
  readonly restFactor?: number;
}

export interface LiveState<T> {
  /** The last result. It is kept after a failure, unless permission is denied. */
  readonly value: T | undefined;
  readonly error: unknown;
  /** The time of the value, if it is out of date. */
  readonly staleSince: Date | undefined;
}

export interface Subscription {
  /** Loads the query again now. */
  readonly reload: () => void;
  readonly stop: () => void;
}

/** Requests that no user has caused are at least this far apart, whichever query they belong to. */
export const backgroundGapMs = 600;
/** The writes of a bulk action cause a refresh at most this often. */
const actionGapMs = 250;
const restFactorDefault = 3;
const retryMs = 2_000;
const backoffFactorMax = 4;
/** A result is out of date if its successor is this late. */
const graceMs = 10_000;

/** The pause before the next attempt. It doubles with each failure in a row, up to a limit. */
export function backOff(intervalMs: number, failures: number): number {
  return intervalMs * Math.min(2 ** Math.max(0, failures - 1), backoffFactorMax);
}

export class LiveData {
  readonly #gateway: Gateway;
  readonly #isVisible: () => boolean;
  readonly #runs = new Set<Pick<QueryRun<unknown>, "refresh" | "wake" | "resume">>();
  /** Resolves when the next background request may be sent. */
  #turn: Promise<void> = Promise.resolve();
  /** Defined for `actionGapMs` after a refresh. */
  #isRefreshWanted: boolean | undefined;

  constructor(gateway: Gateway, isVisible: () => boolean) {
    this.#gateway = gateway;
    this.#isVisible = isVisible;
  }

  subscribe<T>(query: LiveQuery<T>, onChange: (state: LiveState<T>) => void): Subscription {
    const run = new QueryRun(query, {
      onChange,
      isVisible: this.#isVisible,
      onConnectionChange: () => this.wake(),
      connect: (signal, onWaited) =>
        onWaited === undefined ? this.#gateway.automatic({ signal }) : this.inBackground(signal, onWaited),
    });
    this.#runs.add(run);
    run.start("user");
    const stop = (): void => {
      this.#runs.delete(run);
      run.stop();
    };
    return { reload: () => run.start("user"), stop };
  }

  /** A gateway whose requests keep `backgroundGapMs` from all other background requests. */
  inBackground(signal: AbortSignal, onWaited?: (waitedMs: number) => void): Gateway {
    const waitForTurn = async (): Promise<void> => {
      const [turn, beganMs] = [this.#turn, Date.now()];
      this.#turn = turn.then(() => (signal.aborted ? undefined : new Promise((go) => setTimeout(go, backgroundGapMs))));
      await turn;
      onWaited?.(Date.now() - beganMs);
      signal.throwIfAborted();
    };
    return this.#gateway.automatic({ signal, waitForTurn });
  }

  /** Loads everything again at once, because the user has changed something or asked for it. */
  refresh(): void {
    if (this.#isRefreshWanted !== undefined) {
      this.#isRefreshWanted = true;
      return;
    }
    this.#isRefreshWanted = false;
    for (const run of this.#runs) run.refresh();
    setTimeout(() => {
      const isWanted = this.#isRefreshWanted;
      this.#isRefreshWanted = undefined;
      if (isWanted) this.refresh();
    }, actionGapMs);
  }

  /** Ends the rest of all queries, because the state of the cluster has changed. */
  wake(): void {
    for (const run of this.#runs) run.wake();
  }

  /** Call this when the page has become visible. */
  resume(): void {
    for (const run of this.#runs) run.resume();
  }
}

interface RunDeps<T> {
  readonly onChange: (state: LiveState<T>) => void;
  readonly isVisible: () => boolean;
  /** Called when the query begins or ceases to fail for lack of a connection. */
  readonly onConnectionChange: () => void;
  /** With `onWaited`, the gateway is one for the background. */
  readonly connect: (signal: AbortSignal, onWaited: ((waitedMs: number) => void) | undefined) => Gateway;
}

type Phase =
  | { readonly kind: "loading"; readonly abort: AbortController; isWoken: boolean }
  | { readonly kind: "resting"; readonly timer: ReturnType<typeof setTimeout> }
  /** The query is due, but the page is not visible. */
  | { readonly kind: "hidden" }
  /** Repeating the query would not change its outcome, and each rejection would be audited. */
  | { readonly kind: "rejected" }
  | { readonly kind: "done" };

class QueryRun<T> {
  readonly #query: LiveQuery<T>;
  readonly #deps: RunDeps<T>;
  #state: LiveState<T> = { value: undefined, error: undefined, staleSince: undefined };
  #phase: Phase = { kind: "done" };
  #loadedAt: Date | undefined;
  #failures = 0;
  #staleTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(query: LiveQuery<T>, deps: RunDeps<T>) {
    this.#query = query;
    this.#deps = deps;
  }

  refresh(): void {
    const isFinal = this.#query.everyMs === "once" && this.#state.error === undefined;
    if (!isFinal) this.start("user");
  }

  wake(): void {
    // A result that is on its way may be from before the change.
    if (this.#phase.kind === "loading") this.#phase.isWoken = true;
    else if (this.#phase.kind === "resting") this.#onDue();
  }

  resume(): void {
    if (this.#phase.kind === "hidden") this.start("user");
  }

  stop(): void {
    this.#enter({ kind: "done" });
    clearTimeout(this.#staleTimer);
  }

  start(cause: "user" | "background"): void {
    const phase: Phase = { kind: "loading", abort: new AbortController(), isWoken: false };
    this.#enter(phase);
    const began = new Date();
    let waitedMs = 0;
    const onWaited = (ms: number): void => {
      waitedMs += ms;
    };
    const finish = (outcome: { readonly value: T } | { readonly error: unknown }): void => {
      if (this.#phase !== phase) return;
      const wasDisconnected = isConnectionFailure(this.#state.error);
      const busyMs = Date.now() - began.getTime() - waitedMs;
      if ("value" in outcome) this.#succeed(outcome.value, { began, busyMs });
      else this.#fail(outcome.error);
      if (wasDisconnected !== isConnectionFailure(this.#state.error)) this.#deps.onConnectionChange();
      else if (phase.isWoken) this.wake();
    };
    const gateway = this.#deps.connect(phase.abort.signal, cause === "user" ? undefined : onWaited);
    this.#query.load(gateway, this.#state.value).then(
      (value) => finish({ value }),
      (error: unknown) => finish({ error }),
    );
  }

  #succeed(value: T, { began, busyMs }: { readonly began: Date; readonly busyMs: number }): void {
    const { everyMs, restFactor = restFactorDefault } = this.#query;
    this.#failures = 0;
    this.#loadedAt = began;
    clearTimeout(this.#staleTimer);
    if (everyMs === "once") this.#enter({ kind: "done" });
    else {
      const restMs = Math.max(everyMs, restFactor * busyMs);
      this.#rest(restMs);
      this.#staleTimer = setTimeout(() => this.#update({ ...this.#state, staleSince: began }), restMs + graceMs);
    }
    this.#update({ value, error: undefined, staleSince: undefined });
  }

  #fail(error: unknown): void {
    const { everyMs } = this.#query;
    clearTimeout(this.#staleTimer);
    if (isDenied(error) || error instanceof LoginRequiredError) this.#enter({ kind: "rejected" });
    else this.#rest(backOff(everyMs === "once" ? retryMs : everyMs, ++this.#failures));
    const value = isDenied(error) ? undefined : this.#state.value;
    this.#update({ value, error, staleSince: value === undefined ? undefined : this.#loadedAt });
  }

  #rest(restMs: number): void {
    this.#enter({ kind: "resting", timer: setTimeout(() => this.#onDue(), restMs) });
  }

  #onDue(): void {
    if (this.#deps.isVisible()) this.start("background");
    else this.#enter({ kind: "hidden" });
  }

  #enter(phase: Phase): void {
    if (this.#phase.kind === "loading") this.#phase.abort.abort();
    if (this.#phase.kind === "resting") clearTimeout(this.#phase.timer);
    this.#phase = phase;
  }

  #update(state: LiveState<T>): void {
    this.#state = state;
    this.#deps.onChange(state);
  }
}
