// `<data-dir>/REPLACING` records an exchange of data that has begun. Release 1.4 refuses to start if that file has a
// field that it does not know. So the file also exists, without an exchange, while `member/STATE` has anything that
// release 1.4 must not overlook.
import { join } from "node:path";
import { type MarkerDisk, markerNames } from "../../../platform/base/index.ts";
import { hostMarkerDisk } from "./host-marker.ts";
import type { MemberPart } from "./member-layout.ts";
import { RecordFile } from "./record-file.ts";

/**
 * Root may read a journal that the service's account has written, so a path in it is only compared with the settings
 * and never opened.
 */
export interface Exchange {
  readonly parts: readonly MemberPart[];
  readonly walDir: string;
  /** The label under which the old data is kept. It is removed from the journal once all old data has been moved. */
  readonly keep?: string | undefined;
  /** The label of the data to put in use. It is removed from the journal once all of that data is in place. */
  readonly use?: string | undefined;
  /** The fault, if the exchange is a repair. */
  readonly cause?: string | undefined;
}

/** Release 1.4 writes no `format`. */
type Journal = { readonly format?: 4 } & (Exchange | { readonly parts?: never });

export function exchangeJournal(disk: MarkerDisk, dataDir: string): RecordFile<Journal> {
  return new RecordFile(disk, join(dataDir, markerNames.replacing), isValid);
}

export async function isReplacementUnfinished(dataDir: string): Promise<boolean> {
  const journal = await exchangeJournal(hostMarkerDisk(), dataDir).read();
  return journal === "damaged" || journal?.parts !== undefined;
}

function isValid({ format, ...exchange }: Journal): boolean {
  if (format === 4 && Object.keys(exchange).length === 0) return true;
  const { parts, walDir, use, keep, cause, ...unknown } = exchange as Exchange;
  // A damaged name of a label would otherwise make its step count as done.
  if (Object.keys(unknown).length > 0 || (format ?? 4) !== 4) return false;
  const hasLabels = [keep, use].every((label) => label === undefined || /^[\w-]+$/.test(label));
  return hasLabels && (parts.includes("wal-dir") === (walDir !== "") || cause !== undefined);
}
