// Archives that depend on nothing but their entries: sorted by path, with one time, owned by numbers.
import { buffer } from "node:stream/consumers";
import { pack } from "tar-stream";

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

const types = { file: "file", "hard link": "link", link: "symlink", directory: "directory" } as const;

/** Directories that no entry names belong to root. @param epoch seconds since 1970 */
export function createTar(entries: readonly TarEntry[], epoch: number): Promise<Buffer> {
  const named = new Map<string, TarEntry>();
  for (const entry of entries) {
    for (let at = entry.path.lastIndexOf("/"); at > 0; at = entry.path.lastIndexOf("/", at - 1)) {
      const path = entry.path.slice(0, at);
      if (!named.has(path)) named.set(path, { kind: "directory", path, mode: 0o755 });
    }
    named.set(entry.path, entry);
  }
  const archive = pack();
  for (const entry of [...named.values()].sort((a, b) => (a.path < b.path ? -1 : 1))) {
    const [uid, gid] = entry.owner ?? [0, 0];
    const header = {
      ...{ name: entry.kind === "directory" ? `${entry.path}/` : entry.path, type: types[entry.kind] },
      ...{ mode: entry.kind === "link" ? 0o777 : entry.mode, uid, gid, mtime: new Date(epoch * 1_000) },
      ...("target" in entry && { linkname: entry.target }),
    };
    archive.entry(header, entry.kind === "file" ? entry.content : Buffer.alloc(0));
  }
  archive.finalize();
  return buffer(archive);
}
