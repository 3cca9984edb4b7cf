// Runs in threads that hash passwords with bcrypt, which takes long by design. `passwords.ts` starts them.
import { readlinkSync } from "node:fs";
import { setPriority } from "node:os";
import { parentPort } from "node:worker_threads";
import bcrypt from "bcryptjs";

/** A password to hash with a cost, or to compare with a hash. */
export interface PasswordJob {
  readonly id: number;
  readonly password: string;
  readonly against: { readonly cost: number } | { readonly hash: string };
}

export interface PasswordResult {
  readonly id: number;
  readonly result: string | boolean;
}

/**
 * Lower priority than the rest of the member, so that many logins at once do not delay heartbeats. Half of the usual
 * CPU share: with less, logins would time out on a busy machine.
 */
const niceness = 3;

try {
  const [, , threadId] = readlinkSync("/proc/thread-self").split("/");
  setPriority(Number(threadId), niceness);
} catch {
  // A sandbox, such as that of the systemd unit, may forbid it. Hashing works with any priority.
}
function work({ password, against }: PasswordJob): string | boolean {
  if ("cost" in against) {
    // Go's prefix; both names stand for the same algorithm.
    return bcrypt.hashSync(password, bcrypt.genSaltSync(against.cost).replace("$2b$", "$2a$"));
  }
  return bcrypt.compareSync(password, against.hash);
}

parentPort?.on("message", (job: PasswordJob) => {
  parentPort?.postMessage({ id: job.id, result: work(job) } satisfies PasswordResult);
});
