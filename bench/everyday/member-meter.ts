import type { Cluster } from "../../test/support/cluster/cluster.ts";
import { processUsage, sumUsage, type Usage } from "../usage.ts";

const sampleMs = 25;
const readyMessage = "ready to serve client requests";

export interface ProgramUsage extends Usage {
  /** The part of `cpuSeconds` that processes used until they were ready to serve. */
  readonly startSeconds: number;
}

/** Adds up the CPU time of all processes that the members have had. Each figure can be off by `sampleMs`. */
export class MemberMeter implements Disposable {
  #cluster: Cluster | undefined;
  readonly #byPid = new Map<number, Usage>();
  /** The processes that are not ready yet, each with the length of its member's log when it was first seen. */
  readonly #starting = new Map<number, number>();
  #startSeconds = 0;
  readonly #timer = setInterval(() => this.sample(), sampleMs);

  /** @param cluster - Its members have just become ready. */
  readonly attach = (cluster: Cluster): void => {
    this.#cluster = cluster;
    this.#startSeconds = this.sample().cpuSeconds;
    this.#starting.clear();
  };

  /** @returns the usage of the processes that run now */
  sample(): Usage {
    const usages = (this.#cluster?.running ?? []).map((member) => {
      const pid = member.pid!;
      if (!this.#byPid.has(pid)) this.#starting.set(pid, member.log.length);
      const usage = processUsage(pid);
      this.#byPid.set(pid, usage);
      if (this.#starting.has(pid) && member.log.includes(readyMessage, this.#starting.get(pid))) {
        this.#starting.delete(pid);
        this.#startSeconds += usage.cpuSeconds;
      }
      return usage;
    });
    return sumUsage(usages);
  }

  /** All CPU time until now, with the memory of an earlier sample. */
  total({ rssBytes, anonymousBytes }: Usage): ProgramUsage {
    this.sample();
    if (this.#starting.size > 0) throw new Error(`Cannot measure a start: the member did not log "${readyMessage}"`);
    return { ...sumUsage([...this.#byPid.values()]), rssBytes, anonymousBytes, startSeconds: this.#startSeconds };
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}
