import { openSession, type Session } from "../core/index.ts";
import { formatLeaseId } from "./bytes.ts";
import type { Calls } from "./calls.ts";
import { callOptionNames, rejectUnknown } from "./check-options.ts";
import { EtcdError } from "./error.ts";
import type { Lease, LeaseOptions } from "./lease-types.ts";
import { libraryLimits } from "./limits.ts";
import type { LeaseId } from "./types.ts";

/** A lease that this client keeps alive. */
export class HeldLease implements Lease {
  readonly id: LeaseId;
  readonly ttlSeconds: number;
  readonly session: Session;
  readonly #lost = new AbortController();
  readonly #onClose: () => void;
  #closing: Promise<void> | undefined;

  constructor(session: Session, onClose: () => void) {
    this.id = formatLeaseId(session.leaseId)!;
    this.ttlSeconds = session.ttlSeconds;
    this.session = session;
    this.#onClose = onClose;
    const lose = () => {
      if (this.#closing !== undefined) return;
      const message = `lease ${this.id} is lost: it was revoked, or not renewed within ${this.ttlSeconds} s`;
      this.#lost.abort(new EtcdError(message, { code: "LEASE_LOST", retry: "useless" }));
      onClose();
    };
    if (session.lost.aborted) lose();
    else session.lost.addEventListener("abort", lose, { once: true });
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  close(): Promise<void> {
    this.#closing ??= this.#revoke();
    return this.#closing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #revoke(): Promise<void> {
    if (this.lost.aborted) return;
    try {
      // The lease is no longer renewed, so it expires even if no server is reached.
      await this.session.close({ timeoutMs: libraryLimits.closeMs }).catch(() => {});
    } finally {
      this.#onClose();
    }
  }
}

/** Grants leases, and closes the remaining ones when the client closes. */
export class Leases {
  readonly #calls: Calls;
  readonly #held = new Set<HeldLease>();

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** @throws {EtcdError} */
  async open(options: LeaseOptions): Promise<HeldLease> {
    rejectUnknown(options, ["ttlSeconds", ...callOptionNames]);
    const { ttlSeconds = libraryLimits.ttlSeconds, ...callOptions } = options;
    checkTtl(ttlSeconds);
    const session = await this.#calls.run((limit) => openSession(this.#calls.cluster, { ttlSeconds, ...limit }), {
      ...callOptions,
      isRepeatable: true,
    });
    const lease: HeldLease = new HeldLease(session, () => this.#held.delete(lease));
    if (!lease.lost.aborted) this.#held.add(lease);
    return lease;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#held].map((lease) => lease.close()));
  }
}

/** Whether an operation that writes a key with its own lease should start over. */
export function isWorthNewLease(error: unknown): boolean {
  return (
    error instanceof EtcdError &&
    (error.retry !== "useless" || error.code === "LEASE_NOT_FOUND" || error.code === "LEASE_LOST")
  );
}

/** @throws {TypeError} */
export function checkTtl(ttlSeconds: number): void {
  if (Number.isInteger(ttlSeconds) && ttlSeconds >= 1) return;
  throw new TypeError(`Invalid lease TTL ${ttlSeconds}; expected a whole number of seconds, at least 1`);
}
