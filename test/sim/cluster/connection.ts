import { EtcdError, type Random } from "../../../src/platform/base/index.ts";
import type { Member } from "../../../src/server/core/index.ts";
import { between } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import type { VirtualLoop } from "../world/virtual-loop.ts";

export type Response<Result> =
  | { readonly kind: "answered"; readonly result: Result }
  /** The member rejected the request. */
  | { readonly kind: "error"; readonly error: EtcdError }
  /** It never got the request. */
  | { readonly kind: "refused" }
  /** No response: the member died, or took too long. */
  | { readonly kind: "lost" };

const delayMs = [0.05, 0.5] as const;
/** Timeout of clients. */
const timeoutMs = 9_000;
/** Delay before a client notices that the other side has died. */
const pollIntervalMs = 50;

/** Calls to a member over a connection that breaks when the member's process exits. */
export class Connection {
  readonly #loop: VirtualLoop;
  readonly #random: Random;

  constructor(loop: VirtualLoop, random: Random) {
    this.#loop = loop;
    this.#random = random;
  }

  /** Errors other than `EtcdError` are rethrown: members must never return one to a client. */
  async call<Result>(machine: Machine, work: (member: Member) => Result | Promise<Result>): Promise<Response<Result>> {
    const loop = this.#loop;
    await loop.sleep(between(this.#random, delayMs));
    const { running } = machine;
    if (running === undefined) return { kind: "refused" };
    const { incarnation, member } = running;
    return new Promise((resolve, reject) => {
      const giveUpMs = loop.nowMs + timeoutMs;
      const poll = (): void => {
        if (incarnation.isOver || loop.nowMs >= giveUpMs) resolve({ kind: "lost" });
        else timer = loop.after(pollIntervalMs, poll);
      };
      let timer = loop.after(pollIntervalMs, poll);
      const finish = (end: () => void): void => {
        incarnation.after(between(this.#random, delayMs), () => {
          timer.cancel();
          end();
        });
      };
      const perform = async (): Promise<void> => {
        try {
          const result = await work(member);
          finish(() => resolve({ kind: "answered", result }));
        } catch (error) {
          if (error instanceof EtcdError) finish(() => resolve({ kind: "error", error }));
          else if (machine.explains(error)) finish(() => resolve({ kind: "lost" }));
          else if (!incarnation.isOver) finish(() => reject(error));
        }
      };
      incarnation.after(0, () => void perform());
    });
  }
}
