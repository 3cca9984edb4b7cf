// Passwords are stored as bcrypt hashes, as in upstream etcd. Hashing one takes about 60 ms of CPU time, so it
// happens in Node's thread pool.
//
//   $2a$10$ + salt (22 characters) + checksum (31)      version 2a, cost 10
import { timingSafeEqual } from "node:crypto";
import { availableParallelism } from "node:os";
import bcrypt from "bcrypt";
import { Semaphore } from "../../platform/base/index.ts";

/** bcrypt ignores the rest. */
const passwordBytesMax = 72;
/**
 * Clients may store a hash with any cost, and one of 31 would occupy a thread for days. A hash whose cost is above both
 * this, which takes seconds, and `--bcrypt-cost` matches no password.
 */
const storedCostMax = 16;
const costMin = 4;
const hashForm = /^\$2[aby]?\$(\d\d)\$([./A-Za-z0-9]{22})([./A-Za-z0-9]{31})$/;
const checksumChars = 31;
/** libuv's, without UV_THREADPOOL_SIZE. */
const poolThreadsDefault = 4;

/** One CPU is left for the member, and half of the pool for the WAL and the backend. */
export function countHashThreads({
  cpus,
  poolThreads,
}: {
  readonly cpus: number;
  readonly poolThreads: number;
}): number {
  return Math.max(1, Math.min(cpus - 1, Math.floor(poolThreads / 2)));
}

export class BcryptPasswords {
  readonly #cost: number;
  /** Callers limit how many wait. */
  readonly #threads = new Semaphore(
    countHashThreads({
      cpus: availableParallelism(),
      poolThreads: Number(process.env.UV_THREADPOOL_SIZE) || poolThreadsDefault,
    }),
  );

  /** @param cost - `--bcrypt-cost`, 4 to 31: each step doubles the time */
  constructor(cost: number) {
    this.#cost = cost;
  }

  async hash(password: string): Promise<string> {
    return this.#hashWith(password, this.#newSalt());
  }

  /** Takes as long without a hash as with one, so that the time does not reveal which users exist. */
  async matches(password: string, hash: string | undefined): Promise<boolean> {
    const [, cost, salt, checksum = ""] = hashForm.exec(hash ?? "") ?? [];
    const isKnown = Number(cost) >= costMin && Number(cost) <= Math.max(this.#cost, storedCostMax);
    // Not the library's comparison, which rejects version 2y and does not take constant time. Upstream computes all
    // versions alike.
    const found = await this.#hashWith(password, isKnown ? `$2a$${cost}$${salt}` : this.#newSalt());
    return isKnown && timingSafeEqual(Buffer.from(found.slice(-checksumChars)), Buffer.from(checksum));
  }

  /** With version and cost. Upstream writes version 2a. */
  #newSalt(): string {
    return bcrypt.genSaltSync(this.#cost, "a");
  }

  #hashWith(password: string, salt: string): Promise<string> {
    // For version 2a, the library takes the length modulo 256. One character more keeps a surrogate pair whole.
    const bytes = Buffer.from(password.slice(0, passwordBytesMax + 1)).subarray(0, passwordBytesMax);
    return this.#threads.run(() => bcrypt.hash(bytes, salt));
  }
}
