import { between, chance } from "../world/dice.ts";
import type { Client } from "./client.ts";

const keysMax = 3;
const renewalsMax = 8;

/** Grants leases one after the other and attaches keys. Keeps each alive for a while, then abandons or revokes it. */
export async function useLeases(client: Client, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    await client.sleep(between(client.random, [10, 500]));
    await useLease(client, isOver);
  }
}

async function useLease(client: Client, isOver: () => boolean): Promise<void> {
  const { random } = client;
  const lease = BigInt(1 + random.below(1 << 30));
  const ttlSeconds = 2 + random.below(5);
  const granted = await client.perform({ kind: "grant", lease, ttlSeconds });
  if (granted.kind !== "ok") return;
  const keys = Array.from({ length: 1 + random.below(keysMax) }, (_, n) => `l${lease}.${n}`);
  for (const key of keys) {
    await client.perform({ kind: "put", key, value: client.freshValue(), lease });
  }
  for (let left = random.below(renewalsMax); left > 0 && !isOver(); left--) {
    await client.sleep(between(random, [100, ttlSeconds * 700]));
    const renewed = await client.perform({ kind: "keepAlive", lease });
    if (renewed.kind === "ok" && renewed.ttlSeconds === 0) return;
  }
  if (chance(random, 300)) await client.perform({ kind: "revoke", lease });
}

/**
 * Revokes leases through one member and at once renews them through another. A leader with a slow disk applies a
 * revocation later than the follower that acknowledges it.
 */
export async function revokeLeases(client: Client, isOver: () => boolean): Promise<void> {
  const { random } = client;
  while (!isOver()) {
    await client.sleep(between(random, [10, 200]));
    const lease = BigInt(1 + random.below(1 << 30));
    const granted = await client.perform({ kind: "grant", lease, ttlSeconds: 5 });
    if (granted.kind !== "ok") continue;
    for (const kind of ["keepAlive", "revoke", "keepAlive"] as const) {
      client.changeMember();
      await client.perform({ kind, lease });
    }
  }
}

/**
 * Keeps a short lease alive through changing members, without waiting for one that does not respond. So the lease
 * outlives the pause of a leader, which then wrongly considers it expired.
 */
export async function holdLeases(client: Client, isOver: () => boolean): Promise<void> {
  const renewals: Promise<void>[] = [];
  while (!isOver()) {
    await client.sleep(100);
    const lease = BigInt(1 + client.random.below(1 << 30));
    let isAlive = (await client.perform({ kind: "grant", lease, ttlSeconds: 2 })).kind === "ok";
    const renew = async (): Promise<void> => {
      const outcome = await client.perform({ kind: "keepAlive", lease });
      if (outcome.kind === "ok" && outcome.ttlSeconds === 0) isAlive = false;
    };
    while (isAlive && !isOver()) {
      client.changeMember();
      renewals.push(renew());
      await client.sleep(200);
    }
  }
  await Promise.all(renewals);
}
