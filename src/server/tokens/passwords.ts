// Passwords are stored as bcrypt hashes, as in upstream etcd. Hashing one takes about 60 ms of CPU time, so it
// happens in Node's thread pool.
//
//   $2a$10$ + salt (22 characters) + checksum (31)      version 2a, cost 10
import { timingSafeEqual } from "node:crypto";
import { availableParallelism } from "node:os";
import bcrypt from "bcrypt";
import { Semaphore } from "../../platform/base/index.ts";

/** bcrypt ignores the bytes of a password beyond this length. */
const passwordBytesMax = 72;
/**
 * Clients may store a hash with any cost, and cost 31 would occupy a thread for days. A hash therefore matches no
 * password if its cost exceeds both `--bcrypt-cost` and this limit, which already takes seconds.
 */
const storedCostMax = 16;
const costMin = 4;
const hashForm = /^\$2[aby]?\$(\d\d)\$([./A-Za-z0-9]{22})([./A-Za-z0-9]{31})$/;
const checksumChars = 31;
/** The size of libuv's thread pool if UV_THREADPOOL_SIZE is not set. */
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
  /** Limits concurrent hashing. The callers are responsible for limiting how many requests wait here. */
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
    // The library's own comparison is not used, because it rejects version 2y and is not constant-time. Like upstream,
    // this computes the hash in the same way for all versions.
    const found = await this.#hashWith(password, isKnown ? `$2a$${cost}$${salt}` : this.#newSalt());
    return isKnown && timingSafeEqual(Buffer.from(found.slice(-checksumChars)), Buffer.from(checksum));
  }

  /** Generates a salt, prefixed with the version and cost. The version is 2a, as in upstream. */
  #newSalt(): string {
    return bcrypt.genSaltSync(this.#cost, "a");
  }

  #hashWith(password: string, salt: string): Promise<string> {
    // The password is truncated here because the library takes its length modulo 256 for version 2a. The slice has one
    // extra character so that it does not split a surrogate pair.
    const bytes = Buffer.from(password.slice(0, passwordBytesMax + 1)).subarray(0, passwordBytesMax);
    return this.#threads.run(() => bcrypt.hash(bytes, salt));
  }
}
