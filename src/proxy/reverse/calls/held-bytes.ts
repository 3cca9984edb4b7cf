import { callLimits } from "../limits.ts";

/** Bytes buffered for clients or members that do not read, over all calls. */
export class HeldBytes {
  #bytes = 0;

  /** False: too much is held already, and nothing is added. */
  add(bytes: number): boolean {
    if (this.#bytes + bytes > callLimits.heldBytesMax) return false;
    this.#bytes += bytes;
    return true;
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
  }
}
