// A member that cannot tell whether a leader's snapshot has all its committed entries first copies its backend to
// `member/store.kept-<index>`. A repair moves a diverged backend to a similar name, or to `member/store/kept-*` if that
// directory has a disk of its own. Only an operator deletes such a copy.
import { dirname } from "node:path";
import { type Disk, humanBytes, markerNames, removeTree } from "../../../platform/base/index.ts";
import { type Backend, copyCheckpoint } from "../../../store/backend/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";

const keptPrefix = "store.kept-";
/** The WAL may be on the same disk. */
const spareBytes = 64 << 20;
const pollMs = 2_000;

export class KeptBackends {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #store: string;
  #paths: readonly string[] = [];
  #polledAtMs = 0;

  constructor({ disk, dirs }: { readonly disk: Disk; readonly dirs: MemberDirs }) {
    this.#disk = disk;
    this.#dir = dirname(dirs.snap);
    this.#store = dirs.store;
  }

  /** As of the last `refresh`. */
  get paths(): readonly string[] {
    return this.#paths;
  }

  /** Notices that an operator has deleted a copy. Call this regularly. */
  poll(nowMs: number): void {
    if (this.#paths.length === 0 || nowMs < this.#polledAtMs + pollMs) return;
    this.#polledAtMs = nowMs;
    // After an error, the copies stay listed until the next attempt.
    this.refresh().catch(() => undefined);
  }

  async refresh(): Promise<void> {
    const beside = await this.#list(this.#dir);
    // Only a repair puts a backend inside the store's directory.
    const inside = beside.includes(markerNames.repairs) ? await this.#list(this.#store) : [];
    this.#paths = [
      ...beside.filter((name) => name.startsWith(keptPrefix)).map((name) => `${this.#dir}/${name}`),
      ...inside.filter((name) => name.startsWith("kept-")).map((name) => `${this.#store}/${name}`),
    ];
  }

  async #list(dir: string): Promise<string[]> {
    const entries = (await this.#disk.exists(dir)) ? await this.#disk.readDirectory(dir) : [];
    return entries.map(({ name }) => name).sort();
  }

  /** @returns the path of the copy, which is durable @throws {Error} if there is no room for it */
  async keep(backend: Backend): Promise<string> {
    const disk = this.#disk;
    const path = `${this.#dir}/${keptPrefix}${backend.consistentIndex.index}`;
    if (!(await disk.exists(path))) await this.#copy(backend, path);
    await disk.syncDirectory(this.#dir);
    await this.refresh();
    return path;
  }

  async #copy(backend: Backend, path: string): Promise<void> {
    const [disk, unfinished] = [this.#disk, `${this.#dir}/store.keeping`];
    await removeTree(disk, unfinished);
    const checkpoint = await backend.checkpoint();
    try {
      const bytes = checkpoint.files.reduce((sum, { sizeBytes }) => sum + sizeBytes, spareBytes);
      if (bytes > (await disk.freeBytes(this.#dir))) {
        throw new Error(
          `it may lack writes of this member, which has no room to keep its backend: free ${humanBytes(bytes)} in ${this.#dir}, or replace the member`,
        );
      }
      await disk.makeDirectory(unfinished);
      await copyCheckpoint(checkpoint, { disk, dir: unfinished });
      await disk.rename(unfinished, path);
    } finally {
      await checkpoint.close();
      await removeTree(disk, unfinished);
    }
  }
}
