// The permissions of a role, which may have a hundred thousand. They are kept in chunks, so that a change sorts,
// encodes and merges only a few of them. A list is immutable: a change creates a new one, which shares the other
// chunks.
import { authpb } from "../../wire/protobuf/index.ts";
import { type Coverage, JoinedRanges, KeyRanges, toKeyRange } from "./key-ranges.ts";
import { isSameRange } from "./replace-permission.ts";
import { countBefore } from "./sorted.ts";

type Permission = authpb.Permission;
const { PermissionType, Role } = authpb;

const chunkPermissionsMax = 256;

/** What a permission allows. */
export type Access = "read" | "write";

class Chunk {
  /** The permissions are sorted by key, and there is at least one. */
  readonly permissions: readonly Permission[];
  #begin: string | undefined;
  #encoded: Buffer | undefined;
  readonly #ranges: { [To in Access]?: KeyRanges } = {};

  constructor(permissions: readonly Permission[]) {
    this.permissions = permissions;
  }

  /** Precomputes what the next commit and the next permission check need. */
  prepare(): void {
    void [this.begin, this.encoded, this.ranges("read"), this.ranges("write")];
  }

  get first(): Buffer {
    return this.permissions[0]!.key;
  }

  /** The first key as a latin1 string, as in requests. */
  get begin(): string {
    this.#begin ??= this.first.toString("latin1");
    return this.#begin;
  }

  get last(): Buffer {
    return this.permissions.at(-1)!.key;
  }

  /** The permissions encoded as the `keyPermission` field of an authpb.Role. */
  get encoded(): Buffer {
    this.#encoded ??= Role.encode(Role.create({ keyPermission: this.permissions }));
    return this.#encoded;
  }

  ranges(to: Access): KeyRanges {
    const known = this.#ranges[to];
    if (known !== undefined) return known;
    const allowing = this.permissions.filter((permission) => allows(permission, to));
    const ranges = new KeyRanges(allowing.map(toKeyRange));
    this.#ranges[to] = ranges;
    return ranges;
  }
}

function allows({ permType }: Permission, to: Access): boolean {
  const { READ, WRITE, READWRITE } = PermissionType;
  return permType === READWRITE || permType === (to === "read" ? READ : WRITE);
}

function splitIntoChunks(permissions: readonly Permission[]): Chunk[] {
  const chunks: Chunk[] = [];
  for (let at = 0; at < permissions.length; at += chunkPermissionsMax) {
    chunks.push(new Chunk(permissions.slice(at, at + chunkPermissionsMax)));
  }
  return chunks;
}

export class Permissions {
  static readonly none = new Permissions([]);
  readonly #chunks: readonly Chunk[];
  readonly #ranges: { [To in Access]?: Coverage } = {};

  private constructor(chunks: readonly Chunk[]) {
    this.#chunks = chunks;
  }

  /** @param permissions - sorted by key */
  static of(permissions: readonly Permission[]): Permissions {
    return new Permissions(splitIntoChunks(permissions));
  }

  /** Whether the list is short enough to be processed in one event loop tick. */
  get areFew(): boolean {
    return this.#chunks.length <= 1;
  }

  toArray(): readonly Permission[] {
    const [only] = this.#chunks;
    if (only !== undefined && this.areFew) return only.permissions;
    return this.#chunks.flatMap(({ permissions }) => permissions);
  }

  /** The permissions encoded as the `keyPermission` field of an authpb.Role. */
  encoded(): readonly Buffer[] {
    return this.#chunks.map((chunk) => chunk.encoded);
  }

  /** Call after loading: prepares the chunks of a large list in steps, before a request needs all of them at once. */
  *prepare(): Generator<undefined, void> {
    if (this.areFew) return;
    for (const chunk of this.#chunks) {
      chunk.prepare();
      yield;
    }
  }

  /** The keys that these permissions allow reading or writing. */
  ranges(to: Access): Coverage {
    const known = this.#ranges[to];
    if (known !== undefined) return known;
    const ranges = new RangesInChunks(this.#chunks, to);
    this.#ranges[to] = ranges;
    return ranges;
  }

  /**
   * Adds a permission. It replaces one for the same range: as in upstream etcd, only the first permission with the same
   * key is checked.
   */
  withOne(permission: Permission): Permissions {
    const { key, rangeEnd } = permission;
    const inFirst = this.#chunkWith((chunk) => Buffer.compare(chunk.last, key) < 0);
    const permissions = this.#chunks[inFirst]?.permissions ?? [];
    const first = countBefore(permissions.length, (at) => isBelow(permissions[at]!, key));
    const found = permissions[first];
    if (found?.key.equals(key) && found.rangeEnd.equals(rangeEnd)) {
      const changed = { ...found, permType: permission.permType };
      return this.#with(inFirst, permissions.with(first, changed));
    }
    const inLast = this.#chunkWith((chunk) => Buffer.compare(chunk.last, key) <= 0);
    // A key greater than all others goes into the last chunk.
    const at = Math.min(inLast, Math.max(0, this.#chunks.length - 1));
    const others = this.#chunks[at]?.permissions ?? [];
    const place = countBefore(others.length, (n) => Buffer.compare(others[n]!.key, key) <= 0);
    return this.#with(at, others.toSpliced(place, 0, permission));
  }

  /** The permissions for exactly this range. */
  forRange(range: Pick<Permission, "key" | "rangeEnd">): Permission[] {
    const begin = this.#chunkWith((chunk) => Buffer.compare(chunk.last, range.key) < 0);
    const end = this.#chunkWith((chunk) => Buffer.compare(chunk.first, range.key) <= 0);
    return this.#chunks
      .slice(begin, end)
      .flatMap((chunk) => chunk.permissions.filter((one) => isSameRange(one, range)));
  }

  /** Returns a list without the permissions for this range; undefined if there are none. */
  without({ key, rangeEnd }: Pick<Permission, "key" | "rangeEnd">): Permissions | undefined {
    const begin = this.#chunkWith((chunk) => Buffer.compare(chunk.last, key) < 0);
    const end = this.#chunkWith((chunk) => Buffer.compare(chunk.first, key) <= 0);
    const isOther = (one: Permission): boolean => !isSameRange(one, { key, rangeEnd });
    let isAny = false;
    const left = this.#chunks.slice(begin, end).flatMap((chunk) => {
      const others = chunk.permissions.filter(isOther);
      if (others.length === chunk.permissions.length) return [chunk];
      isAny = true;
      return splitIntoChunks(others);
    });
    if (!isAny) return undefined;
    return this.#replace(begin, end - begin, left);
  }

  #chunkWith(isBefore: (chunk: Chunk) => boolean): number {
    return countBefore(this.#chunks.length, (at) => isBefore(this.#chunks[at]!));
  }

  /**
   * Replaces the permissions of a chunk, and splits it if it is too large. The last chunk is split unevenly, so that
   * permissions added in ascending order fill their chunks.
   */
  #with(at: number, permissions: readonly Permission[]): Permissions {
    const isLast = at >= this.#chunks.length - 1;
    const half = isLast ? chunkPermissionsMax : chunkPermissionsMax / 2;
    const parts =
      permissions.length <= chunkPermissionsMax ? [permissions] : [permissions.slice(0, half), permissions.slice(half)];
    return this.#replace(
      at,
      1,
      parts.map((part) => new Chunk(part)),
    );
  }

  #replace(at: number, count: number, chunks: readonly Chunk[]): Permissions {
    const changed = new Permissions(this.#chunks.toSpliced(at, count, ...chunks));
    if (!changed.areFew) for (const chunk of chunks) chunk.prepare();
    return changed;
  }
}

function isBelow(permission: Permission, key: Buffer): boolean {
  return Buffer.compare(permission.key, key) < 0;
}

/**
 * The union of the permissions of a user's roles. Small roles are merged, so that a check takes the same time however
 * many there are.
 */
export function joinedRanges(roles: readonly Permissions[], to: Access): JoinedRanges {
  const small = roles.filter(({ areFew }) => areFew).flatMap((role) => role.toArray());
  const merged = new KeyRanges(small.filter((one) => allows(one, to)).map(toKeyRange));
  const large = roles.filter(({ areFew }) => !areFew).map((role) => role.ranges(to));
  return new JoinedRanges([merged, ...large]);
}

/** The ranges of all chunks together. */
class RangesInChunks implements Coverage {
  readonly #begins: readonly string[];
  readonly #ranges: readonly KeyRanges[];
  /** For each chunk, the greatest range end in all earlier chunks, whose ranges may extend into this chunk. */
  readonly #endsBefore: string[] = [];

  constructor(chunks: readonly Chunk[], to: Access) {
    this.#begins = chunks.map(({ begin }) => begin);
    this.#ranges = chunks.map((chunk) => chunk.ranges(to));
    let end = "";
    for (const { lastEnd } of this.#ranges) {
      this.#endsBefore.push(end);
      if (lastEnd > end) end = lastEnd;
    }
  }

  endFrom(key: string): string | undefined {
    const at = countBefore(this.#begins.length, (n) => this.#begins[n]! <= key) - 1;
    if (at < 0) return undefined;
    const end = this.#ranges[at]!.endFrom(key);
    const before = this.#endsBefore[at]!;
    return before > (end ?? key) ? before : end;
  }
}
