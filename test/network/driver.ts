// A driver is a process on a host of the network that makes the calls of one client library: go-driver and
// node-driver.ts. It reads commands and writes replies as lines of JSON, so the scenario is the same for all libraries.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { ClientOptions } from "../../src/client/library/index.ts";
import type { Pair } from "../support/history/records.ts";

export type Command =
  | { readonly op: "connect"; readonly options: ClientOptions }
  | { readonly op: "close" }
  | { readonly op: "put"; readonly key: string; readonly value: string }
  /** Reads a prefix. */
  | { readonly op: "range"; readonly key: string }
  /** Watches a prefix. Replies when the watch is established, and for each event. Continues after a compaction. */
  | { readonly op: "watch"; readonly key: string }
  /** Replies when the key is attached to a new lease, and with an error when that is lost. */
  | { readonly op: "lease"; readonly key: string; readonly ttlSeconds: number }
  /** Replies when the lock is acquired, and with an error when it is lost. */
  | { readonly op: "lock"; readonly key: string; readonly ttlSeconds: number }
  /** Replies with the value of each leader. */
  | { readonly op: "observe"; readonly key: string };

export interface Reply {
  /** Ends the command. */
  readonly error?: string;
  /** The library promises that the failed call has changed nothing. */
  readonly isRefused?: boolean;
  readonly revision?: number;
  /** The decimal ID of the member that served a put, if the library reveals it. */
  readonly memberId?: string;
  readonly key?: string;
  readonly value?: string;
  readonly pairs?: readonly Omit<Pair, "lease">[];
}

/** Runs a command on one client, and resolves with its first reply. `onReply` receives all replies. */
export type DrivenClient = (command: Command, onReply?: (reply: Reply) => void) => Promise<Reply>;

export class Driver {
  readonly #child;
  readonly #listeners = new Map<number, (reply: Reply) => void>();
  #lastId = 0;
  #exit: Reply | undefined;

  constructor([program, ...args]: readonly string[]) {
    this.#child = spawn(program!, args, { stdio: ["pipe", "pipe", "inherit"] });
    this.#child.stdin.on("error", () => undefined);
    createInterface(this.#child.stdout).on("line", (line) => {
      const { id, ...reply } = JSON.parse(line) as Reply & { id: number };
      this.#listeners.get(id)?.(reply);
    });
    this.#child.once("close", (code, signal) => {
      this.#exit = { error: `the driver exited with ${code ?? signal}` };
      for (const listener of this.#listeners.values()) listener(this.#exit);
    });
  }

  /** Its first command must be `connect`. */
  createClient(): DrivenClient {
    const client = ++this.#lastId;
    return (command, onReply) =>
      new Promise((resolve) => {
        if (this.#exit !== undefined) throw new Error(this.#exit.error);
        const id = ++this.#lastId;
        this.#listeners.set(id, (reply) => {
          if (onReply === undefined) this.#listeners.delete(id);
          else onReply(reply);
          resolve(reply);
        });
        this.#child.stdin.write(`${JSON.stringify({ id, client, ...command })}\n`);
      });
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}
