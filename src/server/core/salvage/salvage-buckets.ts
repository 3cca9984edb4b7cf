// Salvages everything but the keys.

import { goQuote } from "../../../platform/base/index.ts";
import { type Backend, type Bucket, type BucketEntry, storedBuckets } from "../../../store/backend/index.ts";
import { authpb, leasepb } from "../../../wire/protobuf/index.ts";
import type { SalvageSource } from "./choose-source.ts";
import { describeWrites } from "./entry-writes.ts";

/** Long enough for an operator to decide about the keys of a lost lease. */
const lostLeaseTtlSeconds = 3_600n;
const authEnabledKey = Buffer.from("authEnabled");
const contents: Partial<Record<Bucket, string>> = {
  authUsers: "Users",
  authRoles: "Roles",
  lease: "Leases",
  v2store: "v2 keys",
};

/** @returns sentences about what was lost */
export function copyBuckets({ database, survey }: SalvageSource, into: Backend): string[] {
  const warnings: string[] = [];
  for (const bucket of storedBuckets) {
    let entries = database.buckets.get(bucket) ?? [];
    if (database.inexact.has(bucket)) {
      if (bucket === "alarm") continue;
      if (bucket === "v2store") entries = keepReachable(entries);
      const names = entries.flatMap(({ key }) => formatName(bucket, key) ?? []).join(", ") || "none";
      if (bucket in contents)
        warnings.push(`${contents[bucket]} may be missing, outdated, or back after their deletion. Found: ${names}`);
    }
    for (const { key, value } of entries) into.put(bucket, key, value);
  }
  const leases = new Set(database.buckets.get("lease")?.map(({ key }) => key.readBigInt64BE())).add(0n);
  for (const { lease: id } of survey.newest.values()) {
    if (leases.has(id)) continue;
    leases.add(id);
    const key = Buffer.alloc(8);
    key.writeBigInt64BE(id);
    into.put("lease", key, leasepb.Lease.encode(leasepb.Lease.create({ id, ttl: lostLeaseTtlSeconds })));
    warnings.push(
      `Lease ${key.toString("hex")} is lost but has keys. It is granted again for ${lostLeaseTtlSeconds} s`,
    );
  }
  return warnings;
}

function formatName(bucket: Bucket, key: Buffer): string | undefined {
  if (bucket === "v2store") return key.toString().startsWith("n") ? goQuote(key.subarray(1)) : undefined;
  return bucket === "lease" ? key.toString("hex") : goQuote(key);
}

/** Drops v2 events, and nodes without a parent directory. See `v2store/persistence.ts` for the layout. */
function keepReachable(entries: readonly BucketEntry[]): BucketEntry[] {
  const directories = new Set(["n", "n/1"]);
  return entries.filter(({ key, value }) => {
    const name = key.toString();
    if (!directories.has(name.slice(0, name.lastIndexOf("/")))) return name === "s";
    if (JSON.parse(value.toString()).length === 3) directories.add(name);
    return true;
  });
}

/** "lost" means that authentication is disabled in the result, but may have been enabled in the cluster. */
export type SalvagedAuth = "enabled" | "disabled" | "lost";

/** If the setting is lost, authentication is enabled, unless nobody could administer the cluster then. */
export async function settleAuth(
  { database, lacksEntries, tail = [] }: SalvageSource,
  into: Backend,
): Promise<SalvagedAuth> {
  // Clients that all write without a user at the end of the log show that no lost entry has enabled authentication.
  const writes = tail.map(describeWrites);
  const isAnonymous = writes.some(({ puts }) => puts.length > 0) && !writes.some(({ header }) => header?.username);
  const isUnknown = database.inexact.has("auth") || (lacksEntries && database.damage.length > 0 && !isAnonymous);
  const isEnabled = (await into.get("auth", authEnabledKey))?.[0] === 1;
  // The replay of an entry that enables authentication fails if the user root is lost.
  if (!isUnknown && !database.inexact.has("authUsers")) return isEnabled ? "enabled" : "disabled";
  const root = await into.get("authUsers", Buffer.from("root"));
  const hasRoot = root !== undefined && authpb.User.decode(root).roles.includes("root");
  into.put("auth", authEnabledKey, Buffer.of(hasRoot ? 1 : 0));
  return hasRoot ? "enabled" : "lost";
}
