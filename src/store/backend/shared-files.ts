import type { DiskFile } from "../../platform/base/index.ts";

/** Files of a backend. Close it soon: until then the disk keeps data overwritten since. */
export interface SharedFiles {
  readonly files: readonly SharedFile[];
  open(name: string): Promise<Pick<DiskFile, "read" | "close">>;
  close(): Promise<void>;
}

export interface SharedFile {
  readonly name: string;
  readonly sizeBytes: number;
}
