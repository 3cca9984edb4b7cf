import { type ChildProcess, spawn } from "node:child_process";
import type { Socket } from "node:net";
import { guardedDirVariable } from "./guarded.ts";
import { memberProgram } from "./program.ts";

const logCharactersMax = 100_000;
/** A member that takes longer to exit is killed. */
const exitTimeoutMs = 5_000;
const readyMessage = "ready to serve client requests";

interface MemberProcessOptions {
  readonly flags: readonly string[];
  readonly directory: string;
  /** The test passed no custom flags. */
  readonly isUsual: boolean;
}

/** The process of a member. It exits with the current process, and does not keep that process alive. */
export class MemberProcess {
  /** The tail of the member's log. */
  log = "";
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  readonly #ready: Promise<boolean>;

  /** `directory` is removed if this process exits first. */
  constructor({ flags, directory, isUsual }: MemberProcessOptions) {
    const { args, env, node } = memberProgram(isUsual);
    this.#child = spawn(node, [...args, ...flags], {
      env: { ...env, [guardedDirVariable]: directory },
      stdio: ["ignore", "ignore", "pipe", "pipe"],
      // Ctrl-C should reach only the test.
      detached: true,
    });
    this.#exited = new Promise((resolve) => {
      this.#child.once("error", (error) => {
        this.log += `${error.message}\n`;
        resolve();
      });
      this.#child.once("close", () => resolve());
    });
    const isReady = new Promise<boolean>((resolve) => {
      this.#child.stderr!.setEncoding("utf8").on("data", (text: string) => {
        this.log = (this.log + text).slice(-logCharactersMax);
        if (this.log.includes(readyMessage)) resolve(true);
      });
    });
    this.#ready = Promise.race([isReady, this.#exited.then(() => false)]);
    for (const handle of this.#handles()) handle.unref();
  }

  /** Resolves when the member is serving, or with false if it exited first. The log says why. */
  ready(): Promise<boolean> {
    return this.#awaited(this.#ready);
  }

  /** Stops the member and removes its directory: see guard.ts. */
  async end(): Promise<void> {
    const killTimer = setTimeout(() => this.#child.kill("SIGKILL"), exitTimeoutMs);
    (this.#child.stdio[3] as Socket | null)?.destroy();
    await this.#awaited(this.#exited);
    clearTimeout(killTimer);
  }

  /** Kills the member to simulate a crash. */
  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#awaited(this.#exited);
  }

  /** Keeps this process alive while the promise is pending. */
  async #awaited<T>(promise: Promise<T>): Promise<T> {
    for (const handle of this.#handles()) handle.ref();
    try {
      return await promise;
    } finally {
      for (const handle of this.#handles()) handle.unref();
    }
  }

  #handles(): readonly { ref(): void; unref(): void }[] {
    const pipes = this.#child.stdio.filter((stream) => stream !== null && stream !== undefined);
    return [this.#child, ...(pipes as unknown as Socket[])];
  }
}
