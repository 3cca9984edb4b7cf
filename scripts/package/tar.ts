// Archives in the ustar format (POSIX.1-1988) that depend on nothing but their entries: sorted by path, with one time,
// owned by numbers.
//
//   each entry: a header of 512 bytes, then the content, filled up to 512; the end: 1,024 zero bytes

interface Place {
  /** Without the leading slash. */
  readonly path: string;
  /** User and group. @default root */
  readonly owner?: readonly [uid: number, gid: number];
}

export type TarEntry = Place &
  (
    | { readonly kind: "file"; readonly mode: number; readonly content: Buffer }
    | { readonly kind: "directory"; readonly mode: number }
    | { readonly kind: "link"; readonly target: string }
    /** `target` is the path of a file that is sorted before it. */
    | { readonly kind: "hard link"; readonly mode: number; readonly target: string }
  );

const blockBytes = 512;
const typeFlags = { file: "0", "hard link": "1", link: "2", directory: "5" } as const;

/** Directories that no entry names belong to root. @param epoch seconds since 1970 */
export function createTar(entries: readonly TarEntry[], epoch: number): Buffer {
  const named = new Map<string, TarEntry>();
  for (const entry of entries) {
    for (let at = entry.path.lastIndexOf("/"); at > 0; at = entry.path.lastIndexOf("/", at - 1)) {
      const path = entry.path.slice(0, at);
      if (!named.has(path)) named.set(path, { kind: "directory", path, mode: 0o755 });
    }
    named.set(entry.path, entry);
  }
  const sorted = [...named.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
  const parts = sorted.flatMap((entry) => {
    if (entry.kind !== "file") return [header(entry, epoch)];
    const rest = (blockBytes - (entry.content.length % blockBytes)) % blockBytes;
    return [header(entry, epoch), entry.content, Buffer.alloc(rest)];
  });
  return Buffer.concat([...parts, Buffer.alloc(2 * blockBytes)]);
}

function header(entry: TarEntry, epoch: number): Buffer {
  const block = Buffer.alloc(blockBytes);
  const [prefix, name] = splitPath(entry.kind === "directory" ? `${entry.path}/` : entry.path);
  const [uid, gid] = entry.owner ?? [0, 0];
  const octal = (value: number, digits: number): string => value.toString(8).padStart(digits, "0");
  block.write(name, 0);
  block.write(octal(entry.kind === "link" ? 0o777 : entry.mode, 7), 100);
  block.write(octal(uid, 7), 108);
  block.write(octal(gid, 7), 116);
  block.write(octal(entry.kind === "file" ? entry.content.length : 0, 11), 124);
  block.write(octal(epoch, 11), 136);
  block.write(" ".repeat(8), 148);
  block.write(typeFlags[entry.kind], 156);
  if ("target" in entry) block.write(checked(entry.target), 157);
  block.write("ustar\0" + "00", 257);
  block.write(prefix, 345);
  const sum = block.reduce((total, byte) => total + byte, 0);
  block.write(`${octal(sum, 6)}\0 `, 148);
  return block;
}

const nameBytesMax = 100;
const prefixBytesMax = 155;

function splitPath(path: string): readonly [prefix: string, name: string] {
  if (Buffer.byteLength(path) <= nameBytesMax) return ["", path];
  const at = path.indexOf("/", path.length - nameBytesMax - 1);
  if (at < 0 || at > prefixBytesMax) throw new Error(`Cannot put ${path} into an archive: too long`);
  return [path.slice(0, at), checked(path.slice(at + 1))];
}

function checked(name: string): string {
  if (Buffer.byteLength(name) <= nameBytesMax) return name;
  throw new Error(`Cannot put ${name} into an archive: expected a name of at most ${nameBytesMax} bytes`);
}
