import type { DiskFile } from "../../platform/base/index.ts";

/** A set of backend files to send or copy. Close it soon, because it keeps obsolete files on disk. */
export interface SharedFiles {
  readonly files: readonly SharedFile[];
  open(name: string): Promise<Pick<DiskFile, "read" | "close">>;
  close(): Promise<void>;
}

export interface SharedFile {
  readonly name: string;
  readonly sizeBytes: number;
}
