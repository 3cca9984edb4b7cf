import type { SharedFiles } from "../../../store/backend/index.ts";
import { type SourceManifest, writeFileStream } from "../snapshots/write-file-stream.ts";

export interface SentFiles extends SourceManifest {
  /** Segments sent ahead, in turn. @default none */
  readonly ahead?: readonly SharedFiles[];
}

/** Files that are not a database. */
export function filesInMemory(files: ReadonlyMap<string, Buffer>): SharedFiles {
  return {
    files: [...files].map(([name, bytes]) => ({ name, sizeBytes: bytes.length })),
    open: async (name) => ({
      read: async (into, at) => files.get(name)!.copy(into, 0, at),
      close: async () => undefined,
    }),
    close: async () => undefined,
  };
}

/** A store as one member sends it to another. */
export async function sentFiles({ ahead = [], ...moment }: SentFiles): Promise<Buffer> {
  const source = {
    ahead: async function* () {
      yield* ahead;
    },
    manifest: async () => moment,
  };
  const blocks: Buffer[] = [];
  for await (const block of writeFileStream(source)) blocks.push(Buffer.from(block));
  return Buffer.concat(blocks);
}
