// Rebuilds a tree of files from the recorded operations, and computes what a disk may have of it after a power cut.
//
// - A file has the content of its last sync, and possibly later changes: file-data.ts.
// - A name that was created, changed or removed is durable once its directory was synced.
// - The journal of ext4 has all changes of names and lengths up to some point, and none after it. A sync that needs the
//   journal commits everything before it as well.
// - A rename is atomic. Closing a file, or renaming it over another, syncs nothing.
import { assert } from "../../../../src/platform/base/index.ts";
import type { FileOperation, NameOperation, SyncOperation, WriteOperation } from "../recorder/trace.ts";
import { FileData, type FileImage, type FileOutcome } from "./file-data.ts";

interface Known {
  /** When its names, length or times last changed: an fsync commits the journal up to there. */
  changedAt: number;
}
interface RecordedFile extends Known {
  readonly kind: "file";
  readonly createdAt: number;
  readonly data: FileData;
}
interface Directory extends Known {
  readonly kind: "directory";
  readonly entries: Map<string, Node>;
}
type Node = RecordedFile | Directory;

interface Entry {
  readonly directory: Directory;
  readonly name: string;
  /** Undefined: the name was removed. */
  readonly node: Node | undefined;
}

export interface NameChange {
  readonly time: number;
  /** Whether one of its directories has been synced since. */
  isSynced: boolean;
}

/** Decides what the disk has after the cut. */
export interface Outcome {
  hasName(change: NameChange): boolean;
  ofFile(): FileOutcome;
}

export interface Journal {
  /** Everything before this time is committed, */
  readonly committed: number;
  /** and anything up to this one may be. */
  readonly now: number;
}

/** What is found after a cut. One file can have several names. */
export type Tree = ReadonlyMap<string, FileImage | Tree>;

export class RecordedFiles {
  readonly #path: string;
  readonly #root = directory(0);
  readonly #byInode = new Map<number, Node>();
  readonly #names: (NameChange & { readonly entries: readonly Entry[] })[] = [];
  /** When each running sync began. */
  readonly #syncs = new Map<number, number>();
  #committed = 0;
  #now = 0;

  /** @param recorded - the directory, which was empty at first */
  constructor({ path, inode }: { readonly path: string; readonly inode: number }) {
    this.#path = path;
    this.#byInode.set(inode, this.#root);
  }

  get journal(): Journal {
    return { committed: this.#committed, now: this.#now };
  }

  apply(operation: FileOperation): void {
    const time = this.#now++;
    switch (operation.kind) {
      case "write":
      case "durable-write":
        this.#write(time, operation);
        return;
      case "resize": {
        const file = this.#file(operation.inode);
        file.data.setLength(time, operation.length);
        file.changedAt = time;
        return;
      }
      case "sync-begins":
        this.#syncs.set(operation.sync, time);
        return;
      case "sync-ends":
        this.#sync(operation);
        return;
      default:
        this.#changeNames(time, operation);
    }
  }

  /**
   * What the disk has if the power is cut now.
   * @param underWay - the write in progress: parts of it may be on disk, as of any unsynced write
   */
  afterCut(outcome: Outcome, underWay?: WriteOperation): Tree {
    if (underWay === undefined) return this.#treeAfterCut(outcome);
    const { data } = this.#file(underWay.inode);
    data.write(this.#now, underWay);
    try {
      return this.#treeAfterCut(outcome);
    } finally {
      data.undo(this.#now);
    }
  }

  #write(time: number, operation: WriteOperation): void {
    const file = this.#file(operation.inode);
    file.data.write(time, operation);
    file.changedAt = time;
    if (operation.kind === "write") return;
    const newsAt = file.data.sync(this.#now, operation) ?? file.createdAt;
    if (newsAt >= this.#committed) this.#committed = this.#now;
  }

  #sync({ sync, inode, dataOnly }: SyncOperation): void {
    const began = this.#syncs.get(sync);
    const node = this.#byInode.get(inode);
    assert(began !== undefined && node !== undefined, "a sync that ends has begun, on a recorded file");
    this.#syncs.delete(sync);
    let newsAt = node.changedAt;
    if (node.kind === "directory") this.#syncNames(node, began);
    else {
      const dataNewsAt = node.data.sync(began) ?? node.createdAt;
      if (dataOnly) newsAt = dataNewsAt;
    }
    if (newsAt >= this.#committed) this.#committed = Math.max(this.#committed, began);
  }

  #syncNames(synced: Directory, began: number): void {
    for (const change of this.#names) {
      const isOfIt = change.entries.some(({ directory }) => directory === synced);
      if (change.time < began && isOfIt) change.isSynced = true;
    }
  }

  #changeNames(time: number, operation: NameOperation): void {
    const entries = this.#entriesOf(time, operation);
    for (const { directory, name, node } of entries) {
      directory.changedAt = time;
      if (node === undefined) directory.entries.delete(name);
      else directory.entries.set(name, node);
    }
    this.#names.push({ time, entries, isSynced: false });
  }

  #entriesOf(time: number, operation: NameOperation): Entry[] {
    switch (operation.kind) {
      case "create":
      case "make-directory": {
        const node = operation.kind === "create" ? file(time) : directory(time);
        this.#byInode.set(operation.inode, node);
        return [{ ...this.#place(operation.path), node }];
      }
      case "remove":
        return [{ ...this.#place(operation.path), node: undefined }];
      case "link":
      case "rename": {
        const from = this.#place(operation.from);
        const node = from.directory.entries.get(from.name);
        assert(node !== undefined, "a renamed or linked file exists");
        node.changedAt = time;
        const to = { ...this.#place(operation.to), node };
        return operation.kind === "link" ? [to] : [{ ...from, node: undefined }, to];
      }
    }
  }

  #place(path: string): Omit<Entry, "node"> {
    const names = path.slice(this.#path.length + 1).split("/");
    let at = this.#root;
    for (const name of names.slice(0, -1)) {
      const next = at.entries.get(name);
      assert(next?.kind === "directory", "a name is in a recorded directory");
      at = next;
    }
    return { directory: at, name: names.at(-1)! };
  }

  #file(inode: number): RecordedFile {
    const node = this.#byInode.get(inode);
    assert(node?.kind === "file", "a write is to a recorded file");
    return node;
  }

  #treeAfterCut(outcome: Outcome): Tree {
    const found = new Map<Directory, Map<string, Node>>();
    for (const change of this.#names) {
      if (!outcome.hasName(change)) continue;
      for (const { directory, name, node } of change.entries) {
        const entries = found.get(directory) ?? new Map<string, Node>();
        found.set(directory, entries);
        if (node === undefined) entries.delete(name);
        else entries.set(name, node);
      }
    }
    const images = new Map<RecordedFile, FileImage>();
    const imageOf = (file: RecordedFile): FileImage => {
      const image = images.get(file) ?? file.data.afterCut(outcome.ofFile());
      images.set(file, image);
      return image;
    };
    const treeOf = (directory: Directory): Tree => {
      const entries = [...(found.get(directory) ?? [])];
      return new Map(entries.map(([name, node]) => [name, node.kind === "file" ? imageOf(node) : treeOf(node)]));
    };
    return treeOf(this.#root);
  }
}

function file(time: number): RecordedFile {
  return { kind: "file", createdAt: time, changedAt: time, data: new FileData() };
}

function directory(time: number): Directory {
  return { kind: "directory", changedAt: time, entries: new Map() };
}
