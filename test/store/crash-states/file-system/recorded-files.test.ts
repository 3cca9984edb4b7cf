// The rules of ext4 and POSIX, one test each.
import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../../src/platform/base/testing/seeded-random.ts";
import type { WriteOperation } from "../recorder/trace.ts";
import { type Mode, outcomeOf } from "./outcomes.ts";
import { RecordedFiles, type Tree } from "./recorded-files.ts";

/** Enough to draw every outcome of a few operations. */
const draws = 400;

type Fields = Record<string, unknown>;

/** A simulated disk that reports what remains after a cut. */
class Disk {
  readonly #files = new RecordedFiles({ path: "/disk", inode: 1 });
  readonly #inodes = new Map([["/disk", 1]]);
  #syncs = 0;

  #apply(fields: Fields): void {
    this.#files.apply({ atMs: 0, ...fields } as Parameters<RecordedFiles["apply"]>[0]);
  }

  create(path: string, kind: "create" | "make-directory" = "create"): void {
    const inode = this.#inodes.size + 1;
    this.#inodes.set(path, inode);
    this.#apply({ kind, path, inode });
  }

  rename(from: string, to: string): void {
    this.#apply({ kind: "rename", from, to });
    this.#inodes.set(to, this.#inodes.get(from)!);
  }

  link(from: string, to: string): void {
    this.#apply({ kind: "link", from, to });
  }

  remove(path: string): void {
    this.#apply({ kind: "remove", path });
  }

  writing(path: string, text: string, offset = 0): WriteOperation {
    const inode = this.#inodes.get(path)!;
    const bytes = Buffer.from(text);
    return { kind: "write", atMs: 0, inode, offset, length: bytes.length, bytes };
  }

  write(path: string, text: string, offset = 0): void {
    this.#apply({ ...this.writing(path, text, offset) });
  }

  writeDurably(path: string, text: string, offset = 0): void {
    this.#apply({ ...this.writing(path, text, offset), kind: "durable-write" });
  }

  resize(path: string, length: number): void {
    this.#apply({ kind: "resize", inode: this.#inodes.get(path), length });
  }

  /** Returns a function that ends the sync. */
  beginSync(path: string, { dataOnly = false } = {}): () => void {
    const fields = { inode: this.#inodes.get(path), sync: ++this.#syncs, dataOnly };
    this.#apply({ kind: "sync-begins", ...fields });
    return () => this.#apply({ kind: "sync-ends", ...fields });
  }

  sync(path: string, options?: { readonly dataOnly: boolean }): void {
    this.beginSync(path, options)();
  }

  /** `name=content` of each file, and `name/` of each directory. */
  after(mode: Mode, { seed = 1, underWay }: { seed?: number; underWay?: WriteOperation } = {}): string {
    const outcome = outcomeOf(mode, this.#files.journal, new SeededRandom(seed));
    return textOf(this.#files.afterCut(outcome, underWay));
  }

  /** All outcomes of a random mode. */
  any(mode: Mode, underWay?: WriteOperation): Set<string> {
    const found = Array.from({ length: draws }, (_, seed) => this.after(mode, { seed, ...(underWay && { underWay }) }));
    return new Set(found);
  }
}

function textOf(tree: Tree): string {
  const entries = [...tree].map(([name, entry]) => {
    if (!("pages" in entry)) return `${name}/(${textOf(entry)})`;
    const bytes = Buffer.alloc(Math.ceil(entry.length / 4096) * 4096);
    for (const [number, page] of entry.pages) page.copy(bytes, number * 4096);
    const text = bytes.toString("latin1", 0, entry.length);
    return `${name}=${text.replaceAll(/\0+/g, (zeros) => `<${zeros.length}>`)}`;
  });
  return entries.sort().join(" ");
}

/** With a file whose name is durable. */
function diskWith(path: string): Disk {
  const disk = new Disk();
  disk.create(path);
  disk.sync(path);
  disk.sync("/disk");
  return disk;
}

test("synced data always survive", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", "synced");
  disk.sync("/disk/a");
  for (const mode of ["ext4-least", "ext4-names", "posix-least", "everything"] as const) {
    assert.equal(disk.after(mode), "a=synced");
  }
  assert.deepEqual([...disk.any("ext4-random"), ...disk.any("posix-random")], ["a=synced", "a=synced"]);
});

test("unsynced data may be lost or survive", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", "late");
  assert.equal(disk.after("ext4-least"), "a=");
  assert.equal(disk.after("ext4-names"), "a=");
  assert.equal(disk.after("everything"), "a=late");
  assert.ok(disk.any("ext4-random").has("a="));
  assert.ok(disk.any("ext4-random").has("a=late"));
});

test("any of several unsynced pages may be missing and read as zeros", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", `${"1".repeat(4096)}${"2".repeat(4096)}3`);
  const found = disk.any("ext4-random");
  assert.ok(found.has(`a=<4096>${"2".repeat(4096)}3`));
  assert.ok(found.has(`a=${"1".repeat(4096)}<4096>3`));
});

test("an unsynced page may have the first of two writes only, but never the second only", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", "....");
  disk.sync("/disk/a");
  disk.write("/disk/a", "1", 0);
  disk.write("/disk/a", "2", 1);
  const found = disk.any("posix-random");
  assert.deepEqual([...found].sort(), ["a=....", "a=1...", "a=12.."]);
});

test("a sync covers what came before it began, not what came while it ran", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", "before");
  const end = disk.beginSync("/disk/a");
  disk.write("/disk/a", " while", 6);
  end();
  assert.equal(disk.after("ext4-least"), "a=before");
});

test("a durable write syncs its own pages only", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", "lost");
  disk.writeDurably("/disk/a", "kept", 4096);
  assert.equal(disk.after("ext4-least"), "a=<4096>kept");
});

test("some sectors of an interrupted write may be on disk", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", ".".repeat(1024));
  disk.sync("/disk/a");
  const found = disk.any("ext4-random", disk.writing("/disk/a", "x".repeat(1024)));
  const dots = ".".repeat(512);
  const exes = "x".repeat(512);
  const all = [`a=${dots}${dots}`, `a=${dots}${exes}`, `a=${exes}${dots}`, `a=${exes}${exes}`];
  assert.deepEqual([...found].sort(), all);
  assert.deepEqual([...disk.any("ext4-random")], [`a=${dots}${dots}`], "it was never made");
});

test("an unsynced truncation may apply or not, and truncated data do not come back", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", "long text");
  disk.sync("/disk/a");
  disk.resize("/disk/a", 4);
  disk.resize("/disk/a", 6);
  assert.equal(disk.after("ext4-least"), "a=long text");
  assert.equal(disk.after("ext4-names"), "a=long<2>");
  assert.equal(disk.after("everything"), "a=long<2>");
});

test("preallocated space reads as zeros", () => {
  const disk = diskWith("/disk/a");
  disk.resize("/disk/a", 5000);
  disk.sync("/disk/a", { dataOnly: true });
  assert.equal(disk.after("posix-least"), "a=<5000>");
});

test("POSIX: a new file is lost if its directory was not synced, even if the file was", () => {
  const disk = new Disk();
  disk.create("/disk/a");
  disk.writeDurably("/disk/a", "text");
  disk.sync("/disk/a");
  assert.equal(disk.after("posix-least"), "");
  disk.sync("/disk");
  assert.equal(disk.after("posix-least"), "a=text");
});

test("POSIX: a directory is lost with its content if its parent was not synced", () => {
  const disk = new Disk();
  disk.create("/disk/d", "make-directory");
  disk.create("/disk/d/a");
  disk.sync("/disk/d");
  assert.equal(disk.after("posix-least"), "");
  disk.sync("/disk");
  assert.equal(disk.after("posix-least"), "d/(a=)");
});

test("POSIX: unsynced names may survive in any combination, but a rename is atomic", () => {
  const disk = diskWith("/disk/a");
  disk.create("/disk/b");
  disk.rename("/disk/a", "/disk/c");
  const found = [...disk.any("posix-random")].sort();
  assert.deepEqual(found, ["a=", "a= b=", "b= c=", "c="]);
});

test("ext4: names survive up to some point in their order", () => {
  const disk = new Disk();
  disk.create("/disk/a");
  disk.create("/disk/b");
  assert.deepEqual([...disk.any("ext4-random")].sort(), ["", "a=", "a= b="]);
});

test("ext4: syncing one file makes all earlier names durable", () => {
  const disk = new Disk();
  disk.create("/disk/a");
  disk.create("/disk/b");
  disk.sync("/disk/b", { dataOnly: true });
  disk.create("/disk/c");
  assert.equal(disk.after("ext4-least"), "a= b=");
});

test("ext4: fdatasync after overwriting allocated blocks makes no names durable, fsync does", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", "old");
  disk.sync("/disk/a");
  disk.create("/disk/b");
  disk.write("/disk/a", "new");
  disk.sync("/disk/a", { dataOnly: true });
  assert.equal(disk.after("ext4-least"), "a=new");
  disk.write("/disk/a", "yet");
  disk.sync("/disk/a");
  assert.equal(disk.after("ext4-least"), "a=yet b=");
});

test("a rename over another file syncs nothing: the new file may be empty", () => {
  const disk = diskWith("/disk/a");
  disk.write("/disk/a", "old");
  disk.sync("/disk/a");
  disk.create("/disk/new");
  disk.write("/disk/new", "new");
  disk.rename("/disk/new", "/disk/a");
  assert.equal(disk.after("ext4-names"), "a=");
  assert.equal(disk.after("ext4-least"), "a=old");
});

test("both names of a linked file have the same content", () => {
  const disk = diskWith("/disk/a");
  disk.link("/disk/a", "/disk/b");
  disk.write("/disk/a", "text");
  disk.sync("/disk");
  disk.sync("/disk/a");
  disk.remove("/disk/a");
  assert.equal(disk.after("posix-least"), "a=text b=text");
  assert.equal(disk.after("everything"), "b=text");
});
