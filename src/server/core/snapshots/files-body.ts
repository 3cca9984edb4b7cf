import type { Snapshot } from "../../../raft/index.ts";
import type { Backend, ConsistentIndex, SharedFile, SharedFiles } from "../../../store/backend/index.ts";
import type { SnapshotBody } from "../../peer/index.ts";
import { aheadAgainBytesMin, aheadRoundsMax } from "./limits.ts";
import { type SourceManifest, writeFileStream } from "./write-file-stream.ts";

interface FilesBodyDeps {
  readonly backend: Pick<Backend, "sealedSegments" | "checkpoint">;
  /**
   * Called when the checkpoint is taken, to capture the state at that moment. The returned function creates the raft
   * snapshot for the checkpoint's log position.
   * @throws {Error} from the returned function, if the snapshot must not be sent
   */
  snapshotAt(): (position: ConsistentIndex) => Snapshot;
}

/**
 * Creates a snapshot body from the store's files. Sealed segments never change, so they are sent first while the store
 * stays in use. The checkpoint is taken only afterwards, so the receiver lacks only the entries written while the
 * remaining files were sent.
 */
export function filesBody(deps: FilesBodyDeps): SnapshotBody {
  const source = new SharedStore(deps);
  return { format: "files", sizeBytes: undefined, chunks: () => writeFileStream(source), close: () => source.close() };
}

class SharedStore {
  readonly #deps: FilesBodyDeps;
  #held: SharedFiles | undefined;
  #isClosed = false;

  constructor(deps: FilesBodyDeps) {
    this.#deps = deps;
  }

  async *ahead(): AsyncGenerator<SharedFiles> {
    const sent = new Set<string>();
    for (let round = 0; round < aheadRoundsMax; round++) {
      const segments = this.#deps.backend.sealedSegments();
      this.#hold(segments);
      const more = segments.files.filter(({ name }) => !sent.has(name));
      if (round > 0 && countBytes(more) < aheadAgainBytesMin) return;
      for (const { name } of more) sent.add(name);
      yield segments;
    }
  }

  async manifest(): Promise<SourceManifest> {
    const { backend, snapshotAt } = this.#deps;
    let snapshotOf: ReturnType<typeof snapshotAt> | undefined;
    const files = await backend.checkpoint(() => {
      snapshotOf = snapshotAt();
    });
    this.#hold(files);
    return { snapshot: snapshotOf!(files.consistentIndex), files };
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

function countBytes(files: readonly SharedFile[]): number {
  return files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
