import type { CliOutput } from "./io.ts";

const newline = Buffer.from("\n");
/** Size at which collected output is written. */
const pendingBytesMax = 256 * 1024;
/** Up to this length, a loop copies faster than a call into the runtime. */
const loopBytesMax = 32;

/** Collects lines of text and bytes, and writes them in few large pieces. The creator must flush it. */
export class TextOutput {
  readonly #output: CliOutput;
  /** The output may keep what it is given, so written bytes are never overwritten. */
  #pending: Buffer = Buffer.alloc(0);
  #pendingBytes = 0;

  constructor(output: CliOutput) {
    this.#output = output;
  }

  /** Adds one line of all parts. */
  line(...parts: readonly (Buffer | string)[]): void {
    for (const part of parts) this.#add(part);
    this.#add(newline);
    if (this.#pendingBytes > pendingBytesMax) this.flush();
  }

  /** Adds all parts unchanged. */
  raw(...parts: readonly (Buffer | string)[]): void {
    for (const part of parts) this.#add(part);
    if (this.#pendingBytes > pendingBytesMax) this.flush();
  }

  flush(): void {
    if (this.#pendingBytes === 0) return;
    const bytes = this.#pending.subarray(0, this.#pendingBytes);
    this.#pending = this.#pending.subarray(this.#pendingBytes);
    this.#pendingBytes = 0;
    this.#output.write(bytes);
  }

  #add(part: Buffer | string): void {
    const at = this.#pendingBytes;
    const length = typeof part === "string" ? Buffer.byteLength(part) : part.length;
    if (at + length > this.#pending.length) {
      const larger = Buffer.allocUnsafe(at + length + pendingBytesMax);
      this.#pending.copy(larger, 0, 0, at);
      this.#pending = larger;
    }
    const pending = this.#pending;
    if (typeof part === "string") pending.write(part, at);
    else if (length > loopBytesMax) pending.set(part, at);
    else for (let n = 0; n < length; n++) pending[at + n] = part[n]!;
    this.#pendingBytes += length;
  }
}
