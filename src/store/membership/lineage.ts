// Where a restored cluster comes from. Key `lineage` of bucket `meta`, written only by a restore:
//
//   {"founders":["8e9e05c52164694d"],"restoredAtMs":1700000000000,"origin":["91bc3c398fb3c146"],"ancestors":[]}
//
// Snapshots carry it to new members and into backups. Upstream etcd keeps the key and does not read it.
import { formatHexId, parseHexId } from "../../platform/base/index.ts";
import { computeClusterId, type Sha1 } from "./member-id.ts";

export const lineageKey: Buffer = Buffer.from("lineage");
const ancestorsMax = 16;

export interface Lineage {
  /** The members that the restore created; empty if the cluster was never restored. */
  readonly founders: readonly bigint[];
  /** The time of the restore by the restoring machine's clock, or 0 if there was none. It exceeds every ancestor's. */
  readonly restoredAtMs: number;
  /** The present and former members of the original cluster. They identify it, because a snapshot has no cluster ID. */
  readonly origin: readonly bigint[];
  /** IDs of the restored clusters between the first one and this one, the latest last. */
  readonly ancestors: readonly bigint[];
}

/** The lineage of the cluster that a store belongs to. @param ids - Its present and former members. */
export function findLineage(stored: Buffer | undefined, ids: readonly bigint[]): Lineage {
  const lineage = stored && decodeLineage(stored);
  // Upstream's restore replaces the members and keeps the key, which then describes another cluster.
  if (lineage?.founders.every((id) => ids.includes(id))) return lineage;
  return { founders: [], restoredAtMs: 0, origin: ids.toSorted((a, b) => (a < b ? -1 : 1)), ancestors: [] };
}

interface Descent {
  readonly founders: readonly bigint[];
  readonly nowMs: number;
  readonly sha1: Sha1;
}

/** The lineage of a cluster that is restored from a store of `parent`. */
export function descendFrom(parent: Lineage, { founders, nowMs, sha1 }: Descent): Lineage {
  const parentId = parent.founders.length === 0 ? [] : [computeClusterId(parent.founders, sha1)];
  return {
    founders,
    restoredAtMs: Math.max(Math.floor(nowMs), parent.restoredAtMs + 1),
    origin: parent.origin,
    ancestors: [...parent.ancestors, ...parentId].slice(-ancestorsMax),
  };
}

export function encodeLineage(lineage: Lineage): Buffer {
  return Buffer.from(JSON.stringify(lineage, (_, value) => (typeof value === "bigint" ? formatHexId(value) : value)));
}

/** Returns undefined for an invalid value. The lineage only affects proxies, so it must not make a restore fail. */
function decodeLineage(stored: Buffer): Lineage | undefined {
  try {
    const { founders, restoredAtMs, origin, ancestors } = JSON.parse(stored.toString());
    if (!Number.isSafeInteger(restoredAtMs) || founders.length === 0) return undefined;
    return { founders: parseIds(founders), restoredAtMs, origin: parseIds(origin), ancestors: parseIds(ancestors) };
  } catch {
    return undefined;
  }
}

function parseIds(texts: readonly string[]): bigint[] {
  return texts.map((text) => {
    const id = parseHexId(text);
    if (id === undefined) throw new Error(`${text} is not an ID`);
    return id;
  });
}
