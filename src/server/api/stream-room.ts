import type { Clock, Reservation, Timer } from "../../platform/base/index.ts";

/** Granted memory is released if it is not used within this time, because its watcher may have been cancelled. */
const unusedMs = 1_000;

interface RoomDeps {
  readonly memory: Pick<Reservation, "tryGrow" | "grow" | "shrink">;
  readonly clock: Pick<Clock, "after">;
  /** Called when the memory has been granted, so that the next call of `has` succeeds. */
  onReady(): void;
  onFailure(error: unknown): void;
}

/** Asks the memory budget on behalf of synchronous code, which charges the bytes itself and can try again later. */
export class StreamRoom {
  readonly #deps: RoomDeps;
  #isWaiting = false;
  #granted: { readonly bytes: number; readonly timer: Timer } | undefined;

  constructor(deps: RoomDeps) {
    this.#deps = deps;
  }

  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** Whether these bytes may be charged now. If not, `onReady` or `onFailure` follows. */
  has(bytes: number): boolean {
    const { memory, clock, onReady, onFailure } = this.#deps;
    if (this.#isWaiting) return false;
    if (this.#giveBack()) return true;
    if (memory.tryGrow(bytes)) {
      memory.shrink(bytes);
      return true;
    }
    this.#isWaiting = true;
    memory
      .grow(bytes)
      .then(() => {
        this.#isWaiting = false;
        this.#granted = { bytes, timer: clock.after(unusedMs, () => this.#giveBack()) };
        onReady();
      })
      .catch(onFailure);
    return false;
  }

  /** Releases the granted memory, and returns whether there was any. */
  #giveBack(): boolean {
    const granted = this.#granted;
    if (granted === undefined) return false;
    this.#granted = undefined;
    granted.timer.cancel();
    this.#deps.memory.shrink(granted.bytes);
    return true;
  }
}
