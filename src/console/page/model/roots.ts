// The part of the keyspace that a user may read.
import { type ByteText, keyAfter, noBytes, prefixEnd } from "./bytes.ts";
import { type Child, createPrefixNode } from "./children.ts";
import type { Gateway } from "./gateway.ts";
import { type KeyRange, readRange } from "./kv.ts";
import { readableRanges } from "./permissions.ts";
import type { TreeRoots } from "./tree.ts";
import { isDenied, readOwnAccount } from "./users.ts";

const wholeKeyspace: TreeRoots = { top: createPrefixNode(noBytes), places: [] };

/** The whole keyspace, or the ranges that the user's roles can read. A denied read is not repeated. */
export async function findRoots(
  gateway: Gateway,
  { user, previous }: { readonly user: string | undefined; readonly previous: TreeRoots | undefined },
): Promise<TreeRoots> {
  if (previous === undefined || previous.top !== undefined) {
    try {
      await readRange(gateway, { ...createPrefixNode(noBytes).range, limit: 1, keysOnly: true });
      return wholeKeyspace;
    } catch (error) {
      if (user === undefined || !isDenied(error)) throw error;
    }
  }
  const { roles } = await readOwnAccount(gateway, user!);
  const ranges = roles.some(({ name }) => name === "root") ? undefined : readableRanges(roles);
  return ranges === undefined ? wholeKeyspace : { top: undefined, places: ranges.map(toPlace) };
}

function toPlace({ key, end }: Required<KeyRange>): Child {
  if (end === keyAfter(key)) return { kind: "key", key, lease: "0" };
  return { kind: "prefix", prefix: prefixEnd(key!) === end ? key : noBytes, range: { key, end } };
}

export function listRanges({ top, places }: TreeRoots): readonly Required<KeyRange>[] {
  if (top !== undefined) return [top.range];
  return places.map((place) => (place.kind === "key" ? { key: place.key, end: keyAfter(place.key) } : place.range));
}

/** The part of the roots whose keys begin with the prefix, with whole keys as names. */
export function narrowRoots(roots: TreeRoots, prefix: ByteText): TreeRoots {
  const wanted = createPrefixNode(prefix).range;
  const nodes = listRanges(roots).flatMap((range) => {
    const key = [range.key, wanted.key].sort()[1]!;
    // An end of "\0" stands for the end of the keyspace.
    const end = range.end === "\0" || (wanted.end !== "\0" && wanted.end! < range.end!) ? wanted.end : range.end;
    return end === "\0" || key < end! ? [{ kind: "prefix", prefix: noBytes, range: { key, end } } as const] : [];
  });
  return nodes.length === 1 ? { top: nodes[0], places: [] } : { top: undefined, places: nodes, isExpanded: true };
}
