// Passwords are stored as bcrypt hashes, as in upstream etcd. Hashing one takes about 60 ms of CPU time, so it
// happens in separate threads, which start with the first password.
import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import { passwordCode } from "./password-code.ts";
import type { PasswordJob, PasswordResult } from "./password-work.ts";

/** One CPU is left for the member. */
const threadsMax = Math.max(1, Math.min(4, availableParallelism() - 1));
/** Node itself takes 4 MB, a hash almost nothing. */
const threadMemoryMb = 32;
/**
 * bcrypt uses only the first 72 bytes. The rest could exhaust a thread's memory. One more, so that no surrogate pair
 * within them is cut.
 */
const passwordCharsMax = 73;
/**
 * Clients may store a hash with any cost, and one of 31 would occupy a thread for days. A hash whose cost is above both
 * this, which takes seconds, and `--bcrypt-cost` matches no password.
 */
const storedCostMax = 16;
/** The form that the library reads. Its length and cost are known before it is sent to a thread. */
const hashForm = /^\$2[aby]?\$(\d\d)\$[./A-Za-z0-9]{53}$/;

interface Job {
  readonly job: PasswordJob;
  readonly result: PromiseWithResolvers<string | boolean>;
}

interface Thread {
  readonly worker: Worker;
  /** Processed in order. */
  readonly jobs: Map<number, Job>;
}

export class BcryptPasswords {
  readonly #cost: number;
  /** Matches no password; used for unknown users. */
  readonly #dummyHash: string;
  readonly #threads: Thread[] = [];
  #nextId = 0;

  /** @param cost - `--bcrypt-cost`, 4 to 31: each step doubles the time */
  constructor(cost: number) {
    this.#cost = cost;
    this.#dummyHash = `$2a$${String(cost).padStart(2, "0")}$${".".repeat(53)}`;
  }

  async hash(password: string): Promise<string> {
    return (await this.#run({ password, against: { cost: this.#cost } })) as string;
  }

  /** Takes as long without a hash as with one, so that the time does not reveal which users exist. */
  async matches(password: string, hash: string | undefined): Promise<boolean> {
    const cost = Number(hashForm.exec(hash ?? "")?.[1]);
    const isKnown = hash !== undefined && cost >= 4 && cost <= Math.max(this.#cost, storedCostMax);
    const against = { hash: isKnown ? hash : this.#dummyHash };
    return (await this.#run({ password, against })) === true && isKnown;
  }

  async #run({ password, against }: Omit<PasswordJob, "id">): Promise<string | boolean> {
    const job = { id: this.#nextId++, password: password.slice(0, passwordCharsMax), against };
    const result = Promise.withResolvers<string | boolean>();
    this.#submit({ job, result });
    return result.promise;
  }

  #submit(job: Job): void {
    const { worker, jobs } = this.#idlest();
    jobs.set(job.job.id, job);
    worker.ref();
    worker.postMessage(job.job);
  }

  #idlest(): Thread {
    const idlest = this.#threads.reduce<Thread | undefined>(
      (best, thread) => (best === undefined || thread.jobs.size < best.jobs.size ? thread : best),
      undefined,
    );
    const isBusy = idlest === undefined || idlest.jobs.size > 0;
    return !isBusy || this.#threads.length >= threadsMax ? idlest! : this.#start();
  }

  #start(): Thread {
    const worker = new Worker(passwordCode, {
      name: "passwords",
      eval: typeof passwordCode === "string",
      resourceLimits: { maxOldGenerationSizeMb: threadMemoryMb, maxYoungGenerationSizeMb: 4 },
    });
    const jobs: Thread["jobs"] = new Map();
    const thread = { worker, jobs };
    this.#threads.push(thread);
    worker.on("message", ({ id, result }: PasswordResult) => {
      jobs.get(id)?.result.resolve(result);
      jobs.delete(id);
      if (jobs.size === 0) worker.unref();
    });
    worker.on("error", (cause) => {
      this.#threads.splice(this.#threads.indexOf(thread), 1);
      // Only the job that was running fails. Those queued after it go to another thread.
      const [running, ...waiting] = jobs.values();
      running?.result.reject(new Error("Cannot hash a password: its thread crashed", { cause }));
      for (const job of waiting) this.#submit(job);
    });
    return thread;
  }
}
