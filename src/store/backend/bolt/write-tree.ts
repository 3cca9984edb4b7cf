import type { Slicer } from "../../../platform/base/index.ts";
import { type BranchChild, BranchLevels, branchBytes } from "./branch-levels.ts";
import { type BoltBucket, type BoltPair, checkRecordSizes } from "./bucket.ts";
import { BoltError } from "./errors.ts";
import { elementBytes, pageHeaderBytes, writePageHeader, writeUint64 } from "./format.ts";
import { LeafFill } from "./leaf-fill.ts";
import type { PageChunks } from "./page-chunks.ts";
import type { TreePlan } from "./plan-tree.ts";

interface TreeWriting {
  readonly pageBytes: number;
  readonly firstPage: number;
  /** The result of `planTree` for the same records; exactly these pages are written. */
  readonly plan: TreePlan;
  /** Flags of the leaves' elements. */
  readonly flags: number;
  readonly chunks: PageChunks;
  readonly slicer: Slicer;
}

/** Writes a bucket's pages to `chunks` and yields the full ones. */
export async function* writeTree(bucket: BoltBucket, writing: TreeWriting): AsyncGenerator<Buffer, void> {
  const { chunks, slicer } = writing;
  const tree = new TreeWriter(bucket, writing);
  let last: Buffer | undefined;
  for await (const pairs of bucket.pairs()) {
    for (let n = 0; n < pairs.length; n++) {
      const pair = pairs[n]!;
      if (last !== undefined && last.compare(pair.key) >= 0) {
        throw new BoltError("source", `Cannot write bucket ${bucket.name}: keys out of order`);
      }
      last = pair.key;
      if (!tree.add(pair)) continue;
      for (let chunk = chunks.takeFull(); chunk !== undefined; chunk = chunks.takeFull()) {
        yield chunk;
      }
      if (slicer.isDue) await slicer.pause();
    }
    // These bytes are views that may become invalid with the next chunk.
    tree.copyPendingRecords();
    if (last !== undefined) last = Buffer.from(last);
  }
  tree.end();
}

class TreeWriter {
  readonly #bucket: BoltBucket;
  readonly #writing: TreeWriting;
  readonly #fill: LeafFill;
  readonly #levels: BranchLevels;
  #nextPage: number;
  #leaf: BoltPair[] = [];
  #kept: readonly [Buffer, Buffer] = [Buffer.alloc(0), Buffer.alloc(0)];

  constructor(bucket: BoltBucket, writing: TreeWriting) {
    this.#bucket = bucket;
    this.#writing = writing;
    this.#fill = new LeafFill(writing.pageBytes);
    this.#levels = new BranchLevels(writing.pageBytes, (children) => this.#writeBranch(children));
    this.#nextPage = writing.firstPage;
  }

  /** @returns whether pages were written */
  add(pair: BoltPair): boolean {
    const bytes = pair.key.length + pair.value.length;
    checkRecordSizes(this.#bucket, pair.key.length, pair.value.length);
    const endsLeaf = this.#fill.endsBefore(bytes);
    if (endsLeaf) this.#endLeaf();
    this.#leaf.push(pair);
    this.#fill.add(bytes);
    return endsLeaf;
  }

  /** Copies the records of the unfinished leaf. Two buffers alternate, because the source may be the previous copy. */
  copyPendingRecords(): void {
    const bytes = this.#leaf.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    const [memory, other] = this.#kept;
    const into = memory.length >= bytes ? memory : Buffer.allocUnsafeSlow(2 * bytes);
    this.#kept = [other, into];
    let at = 0;
    const own = (from: Buffer): Buffer => {
      at += from.copy(into, at);
      return into.subarray(at - from.length, at);
    };
    this.#leaf = this.#leaf.map(({ key, value }) => ({ key: own(key), value: own(value) }));
  }

  end(): void {
    this.#endLeaf();
    const rootPage = this.#levels.end();
    const { plan } = this.#writing;
    if (rootPage !== plan.rootPage || this.#nextPage !== plan.endPage) throw this.#changed();
  }

  #endLeaf(): void {
    const { pageBytes, flags } = this.#writing;
    const { id, run } = this.#take(this.#fill.pages);
    writeLeaf(run, this.#leaf, { id, pageBytes, flags });
    const key = this.#leaf[0]?.key;
    this.#levels.add({ key: key === undefined ? Buffer.alloc(0) : Buffer.from(key), pageId: id });
    this.#leaf = [];
    this.#fill.clear();
  }

  #writeBranch(children: readonly BranchChild[]): number {
    const { pageBytes } = this.#writing;
    const { id, run } = this.#take(Math.ceil(branchBytes(children) / pageBytes));
    writeBranch(run, children, { id, pageBytes });
    return id;
  }

  #take(pages: number): { readonly id: number; readonly run: Buffer } {
    const { pageBytes, plan, chunks } = this.#writing;
    const id = this.#nextPage;
    this.#nextPage += pages;
    if (this.#nextPage > plan.endPage) throw this.#changed();
    return { id, run: chunks.reserve(pages * pageBytes) };
  }

  #changed(): BoltError {
    const { firstPage, plan } = this.#writing;
    return new BoltError(
      "source",
      `Cannot write bucket ${this.#bucket.name}: its records need ${this.#nextPage - firstPage} pages or more, ` +
        `${plan.endPage - firstPage} were planned`,
    );
  }
}

/** Below this size a loop copies faster than a call into the runtime. */
const loopBytesMax = 24;

interface PageRun {
  readonly id: number;
  readonly pageBytes: number;
}

/** Writes a leaf that fills `run`, its pages. `flags` are those of each element. */
function writeLeaf(
  run: Buffer,
  pairs: readonly BoltPair[],
  { id, pageBytes, flags }: PageRun & { readonly flags: number },
): void {
  const overflow = run.length / pageBytes - 1;
  writePageHeader(run, 0, { id, kind: "leaf", count: pairs.length, overflow });
  const view = new DataView(run.buffer, run.byteOffset, run.length);
  let element = pageHeaderBytes;
  let data = pageHeaderBytes + elementBytes * pairs.length;
  for (let n = 0; n < pairs.length; n++) {
    const { key, value } = pairs[n]!;
    view.setUint32(element, flags, true);
    view.setUint32(element + 4, data - element, true);
    view.setUint32(element + 8, key.length, true);
    view.setUint32(element + 12, value.length, true);
    copy(key, run, data);
    data += key.length;
    copy(value, run, data);
    data += value.length;
    element += elementBytes;
  }
  run.fill(0, data);
}

/** Writes a branch page that fills `run`. */
function writeBranch(run: Buffer, children: readonly BranchChild[], { id, pageBytes }: PageRun): void {
  const overflow = run.length / pageBytes - 1;
  writePageHeader(run, 0, { id, kind: "branch", count: children.length, overflow });
  let element = pageHeaderBytes;
  let data = pageHeaderBytes + elementBytes * children.length;
  for (const { key, pageId } of children) {
    run.writeUInt32LE(data - element, element);
    run.writeUInt32LE(key.length, element + 4);
    writeUint64(run, element + 8, pageId);
    key.copy(run, data);
    data += key.length;
    element += elementBytes;
  }
  run.fill(0, data);
}

function copy(bytes: Buffer, into: Buffer, offset: number): void {
  if (bytes.length <= loopBytesMax) {
    for (let n = 0; n < bytes.length; n++) into[offset + n] = bytes[n]!;
  } else {
    into.set(bytes, offset);
  }
}
