// The lock that lets only one command at a time restart a member. It needs nothing but etcd's API, so it works with
// members of any release, and it writes no key, so clients see no revision and no event.
//
// A claim is the lease with a fixed ID. During a NOSPACE alarm no lease can be granted, but a role can be added, so a
// claim is then an empty role with a random name. That is not the rule, because a new role invalidates JWT tokens.
// A command makes its claim first, and holds the lock if it then finds no other claim of either kind.

import { randomBytes, randomInt } from "node:crypto";
import { ClientError } from "../../client/light/index.ts";
import { etcdErrors } from "../../platform/base/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import { AdminError } from "../error.ts";
import { pollUntil } from "../poll.ts";
import { system } from "../system.ts";
import type { ClusterAccess } from "./cluster-access.ts";

const { LeaseGrant, LeaseKeepAlive, LeaseRevoke, LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { RoleAdd, RoleDelete, RoleList } = services["etcdserverpb.Auth"];

/** "restart" in ASCII. All releases must use the same ID, prefix and TTL. */
const leaseId = 0x72657374617274n;
const rolePrefix = "etcdctl-restart-lock-";
/** A claim that is not renewed for this long expires. */
const ttlMs = 20_000;
const renewalIntervalMs = 3_000;
/** Two commands that have seen each other's role both withdraw, and pause for a random part of this. */
const backoffMsMax = 1_000;

type Access = Pick<ClusterAccess, "call" | "callAt" | "callOnce" | "endpoints">;

interface Claim {
  /** Whether any other claim exists. */
  isContested(): Promise<boolean>;
  /** @returns false if the claim no longer exists */
  renew(): Promise<boolean>;
  withdraw(): Promise<void>;
}

export interface RestartLock {
  /** Call this right before the restart. @throws {AdminError} if another command may have taken the lock */
  confirm(): void;
}

/** Waits for the lock, and holds it during `work`. @throws {AdminError} */
export async function withRestartLock<T>(
  { access, timeoutMs }: { readonly access: Access; readonly timeoutMs: number },
  work: (lock: RestartLock) => Promise<T>,
): Promise<T> {
  const roles = new RoleClaims(access);
  const lock = await pollUntil({
    what: "the restart lock",
    // A claim of a killed command must not use up the time. A new leader begins the TTL of a lease again.
    timeoutMs: timeoutMs + 2 * ttlMs,
    poll: () => acquire(access, roles),
  });
  try {
    return await work(lock);
  } finally {
    await lock.release();
  }
}

async function acquire(access: Access, roles: RoleClaims): Promise<HeldLock> {
  const busy = new Error("another command is restarting a member");
  if ((await roles.list()).length > 0 || (await hasLease(access))) throw busy;
  const claimedAtMs = system().monotonicMs();
  const claim = await claimLease(access, roles).catch((error: unknown) => {
    if (isError(error, "NoSpace")) return roles.claim();
    throw isError(error, "LeaseExist") ? busy : error;
  });
  const lock = new HeldLock(claim, claimedAtMs);
  try {
    if (await claim.isContested()) throw busy;
    return lock;
  } catch (error) {
    await lock.release();
    if (error === busy) await system().sleep(randomInt(backoffMsMax));
    throw error;
  }
}

class HeldLock implements RestartLock {
  readonly #claim: Claim;
  readonly #released = new AbortController();
  readonly #renewals: Promise<void>;
  /** When the newest successful claim or renewal was sent. */
  #renewedAtMs: number;
  #hasLapsed = false;

  constructor(claim: Claim, claimedAtMs: number) {
    this.#claim = claim;
    this.#renewedAtMs = claimedAtMs;
    // The sleep rejects when the lock is released.
    this.#renewals = this.#keepRenewing().catch(() => undefined);
  }

  confirm(): void {
    if (!this.#isHeld()) throw new AdminError("the restart lock has expired, as it could not be renewed: try again");
  }

  /** A claim that cannot be withdrawn expires. One that has lapsed is left alone: the lease may be another's by now. */
  async release(): Promise<void> {
    this.#released.abort();
    await this.#renewals;
    if (this.#isHeld()) await this.#claim.withdraw().catch(() => undefined);
  }

  #isHeld(): boolean {
    this.#hasLapsed ||= system().monotonicMs() - this.#renewedAtMs >= ttlMs;
    return !this.#hasLapsed;
  }

  /** It goes on after a lapse, because leases outlast a time without a leader, and the restart may still be to come. */
  async #keepRenewing(): Promise<never> {
    for (;;) {
      await system().sleep(renewalIntervalMs, this.#released.signal);
      const sentAtMs = system().monotonicMs();
      const exists = await this.#claim.renew().catch(() => undefined);
      if (exists === false) this.#hasLapsed = true;
      if (exists && this.#isHeld()) this.#renewedAtMs = sentAtMs;
    }
  }
}

async function hasLease(access: Access): Promise<boolean> {
  const { grantedTtl } = await access.call(LeaseTimeToLive, LeaseTimeToLive.request.create({ id: leaseId }));
  return grantedTtl > 0;
}

async function claimLease(access: Access, roles: RoleClaims): Promise<Claim> {
  await access.call(LeaseGrant, LeaseGrant.request.create({ id: leaseId, ttl: BigInt(ttlMs / 1_000) }));
  const renewal = LeaseKeepAlive.request.create({ id: leaseId });
  return {
    isContested: async () => (await roles.list()).length > 0,
    renew: async () => (await access.call(LeaseKeepAlive, renewal)).ttl > 0,
    async withdraw() {
      // A repeated request could revoke the next holder's lease. So it goes once, to a member that has just responded.
      for (const endpoint of access.endpoints) {
        if ((await access.callAt(endpoint, LeaseKeepAlive, renewal).catch(() => undefined)) === undefined) continue;
        await access.callOnce(endpoint, LeaseRevoke, LeaseRevoke.request.create({ id: leaseId }));
        return;
      }
    },
  };
}

/** Roles do not expire. A holder renews its role under a new name, and others delete a name that stays for the TTL. */
class RoleClaims {
  readonly #access: Access;
  #firstSeenMs = new Map<string, number>();

  constructor(access: Access) {
    this.#access = access;
  }

  /** Deletes the expired claims. They are still listed, because their holders may have renewed them meanwhile. */
  async list(): Promise<readonly string[]> {
    const askedAtMs = system().monotonicMs();
    const { roles } = await this.#access.call(RoleList, RoleList.request.create());
    const names = roles.filter((name) => name.startsWith(rolePrefix));
    this.#firstSeenMs = new Map(names.map((name) => [name, this.#firstSeenMs.get(name) ?? system().monotonicMs()]));
    for (const [name, seenMs] of this.#firstSeenMs) if (askedAtMs - seenMs >= ttlMs) await this.#delete(name);
    return names;
  }

  async claim(): Promise<Claim> {
    const prefix = `${rolePrefix}${randomBytes(8).toString("hex")}-`;
    /** Includes the names whose addition or deletion has an unknown outcome. */
    const own = new Set<string>();
    let count = 0;
    const withdraw = async (names: readonly string[] = [...own]): Promise<void> => {
      for (const name of names) await this.#delete(name).then(() => own.delete(name));
    };
    const renew = async (): Promise<boolean> => {
      const [older, name] = [[...own], `${prefix}${++count}`];
      own.add(name);
      await this.#access.call(RoleAdd, RoleAdd.request.create({ name }));
      await withdraw(older);
      return true;
    };
    await renew();
    const isContested = async (): Promise<boolean> =>
      (await this.list()).some((name) => !name.startsWith(prefix)) || hasLease(this.#access);
    return { isContested, renew, withdraw };
  }

  async #delete(role: string): Promise<void> {
    await this.#access.call(RoleDelete, RoleDelete.request.create({ role })).catch((error: unknown) => {
      if (!isError(error, "RoleNotFound")) throw error;
    });
  }
}

function isError(error: unknown, kind: keyof typeof etcdErrors): boolean {
  return error instanceof ClientError && error.message === etcdErrors[kind].message;
}
