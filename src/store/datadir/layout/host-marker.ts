import { MarkerFile, type MarkerFormat, withReadRetries } from "../../../platform/base/index.ts";
import { type FileOptions, hostDisk, openTrusted, pathExists, replaceFile } from "../../../platform/host/index.ts";

export interface HostMarkerOptions extends Pick<FileOptions, "owner"> {
  /** For root in a directory of another account: reads reject the links that this account may have placed. */
  readonly checksLinks?: boolean;
}

/** A marker on this machine's file system, for code without a `Disk`. A write never follows a link at its name. */
export function hostMarker<Content>(
  path: string,
  { format, owner, checksLinks = false }: HostMarkerOptions & { readonly format: MarkerFormat<Content> },
): MarkerFile<Content> {
  const disk = { ...hostDisk(), exists: pathExists, ...(checksLinks ? { readFile: readTrusted } : {}) };
  const replace = (target: string, bytes: Buffer) => replaceFile(target, bytes, { mode: 0o600, owner });
  return new MarkerFile({ ...withReadRetries(disk, { after }), replace }, path, format);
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
