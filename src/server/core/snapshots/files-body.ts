import type { Snapshot } from "../../../raft/index.ts";
import type { Backend, ConsistentIndex, SharedFile, SharedFiles } from "../../../store/backend/index.ts";
import type { IndexImage, Store } from "../../../store/mvcc/index.ts";
import type { SnapshotBody } from "../../peer/index.ts";
import { aheadAgainBytesMin, aheadRoundsMax, indexImageBytesMax } from "./limits.ts";
import { type SourceManifest, writeFileStream } from "./write-file-stream.ts";

interface FilesBodyDeps {
  readonly backend: Pick<Backend, "tables" | "checkpoint">;
  readonly store: Pick<Store, "imageIndex">;
  /**
   * Runs when a checkpoint is taken, and returns a function that creates the snapshot for the position of its store.
   * @throws {Error} if it must not be sent
   */
  snapshotAt(): (position: ConsistentIndex) => Snapshot;
}

/**
 * A store as files. Tables never change, so they are sent ahead while the store stays in use, and the snapshot's
 * manifest comes after them: the receiver then only lacks what was written while the last files were sent. Rejects if
 * files cannot be shared between directories.
 */
export async function filesBody(deps: FilesBodyDeps): Promise<SnapshotBody> {
  const source = new SharedStore(deps);
  await source.begin();
  return { format: "files", sizeBytes: undefined, chunks: () => writeFileStream(source), close: () => source.close() };
}

class SharedStore {
  readonly #deps: FilesBodyDeps;
  #held: SharedFiles | undefined;
  /** Created while tables are sent ahead: the receiver finds later writes in its pages. */
  #image: Promise<IndexImage | undefined> | undefined;
  #isClosed = false;

  constructor(deps: FilesBodyDeps) {
    this.#deps = deps;
  }

  async begin(): Promise<void> {
    this.#hold(await this.#deps.backend.tables());
    this.#image = this.#deps.store.imageIndex(indexImageBytesMax);
    // Avoid an unhandled rejection: the promise is awaited later, if at all.
    this.#image.catch(() => undefined);
  }

  async *ahead(): AsyncGenerator<SharedFiles> {
    const sent = new Set<string>();
    for (let round = 0; round < aheadRoundsMax; round++) {
      if (round > 0) this.#hold(await this.#deps.backend.tables());
      const tables = this.#held!;
      const more = tables.files.filter(({ name }) => !sent.has(name));
      if (round > 0 && bytesOf(more) < aheadAgainBytesMin) return;
      for (const { name } of more) sent.add(name);
      yield tables;
    }
  }

  async manifest(): Promise<SourceManifest> {
    const { backend, snapshotAt } = this.#deps;
    const image = await this.#image;
    let snapshotOf: ReturnType<typeof snapshotAt> | undefined;
    let indexImage: readonly Buffer[] | undefined;
    const files = await backend.checkpoint(() => {
      snapshotOf = snapshotAt();
      indexImage = image?.finish();
    });
    this.#hold(files);
    return { snapshot: snapshotOf!(files.consistentIndex), files, indexImage };
  }

  close(): void {
    this.#isClosed = true;
    this.#release();
  }

  #hold(files: SharedFiles): void {
    this.#release();
    this.#held = files;
    if (!this.#isClosed) return;
    this.#release();
    throw new Error("the snapshot transfer was aborted");
  }

  #release(): void {
    // Any remaining files are removed at the next startup.
    this.#held?.close().catch(() => undefined);
    this.#held = undefined;
  }
}

function bytesOf(files: readonly SharedFile[]): number {
  return files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
