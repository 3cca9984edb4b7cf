import { rm } from "node:fs/promises";
import { MarkerFile, type MarkerFormat, withReadRetries } from "../../../platform/base/index.ts";
import { type FileOptions, hostDisk, openTrusted, pathExists, replaceFile } from "../../../platform/host/index.ts";
import { isPinned } from "./disks.ts";
import type { LayoutDisk } from "./member-layout.ts";

export interface HostMarkerOptions extends Pick<FileOptions, "owner"> {
  /** For root in a directory of another account: reads reject the links that this account may have placed. */
  readonly checksLinks?: boolean;
}

/** A disk that root may use in a directory of another account: no write or removal follows a link at its name. */
export function hostMarkerDisk({ owner, checksLinks = false }: HostMarkerOptions = {}): LayoutDisk {
  const disk = { ...hostDisk(), exists: pathExists, ...(checksLinks ? { readFile: readTrusted } : {}) };
  return {
    ...withReadRetries(disk, { after }),
    isPinned,
    replace: (path, bytes) => replaceFile(path, bytes, { mode: 0o600, owner }),
    removeTree: (path) => rm(path, { recursive: true, force: true }),
  };
}

/** A marker on this machine's file system, for code without a `Disk`. */
export function hostMarker<Content>(
  path: string,
  options: HostMarkerOptions & { readonly format: MarkerFormat<Content> },
): MarkerFile<Content> {
  return new MarkerFile(hostMarkerDisk(options), path, options.format);
}

async function readTrusted(path: string): Promise<Buffer> {
  const file = await openTrusted(path);
  return file.readFile().finally(() => file.close());
}

/** Unlike the timers of `RealClock`, this one keeps a command's process alive. */
function after(delayMs: number, run: () => void): { cancel(): void } {
  const timer = setTimeout(run, delayMs);
  return { cancel: () => clearTimeout(timer) };
}
