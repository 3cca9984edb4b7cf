// What can be restored: the backups of this machine, and the copies of every member.
import { findOwner } from "../../platform/host/index.ts";
import { openCopyStore } from "../backup/copies.ts";
import { listCopies, toStem } from "../backup/list-copies.ts";
import { listClaims, listSeries } from "../backup/series.ts";
import { listCopiedSpans, listLocalSpans, type Span } from "../backup/spans.ts";
import { type BackupLookup, locateBackups } from "./find-point.ts";
import { rethrowAsFailedRestore } from "./observe-restore.ts";
import { describeSource } from "./point-sources.ts";

interface ListedSource {
  readonly place: string;
  /** Newest first. */
  readonly spans: readonly Span[];
}

/** Downloads nothing, and needs no private key. @throws {AdminError} */
export function listPoints(lookup: BackupLookup): Promise<ListedSource[]> {
  return list(lookup).catch(rethrowAsFailedRestore);
}

async function list(lookup: BackupLookup): Promise<ListedSource[]> {
  const { copies, directory } = await locateBackups(lookup);
  const sources = lookup.isRemote ? [] : [{ place: directory, spans: await listLocalSpans(directory) }];
  if (copies === undefined) return sources;
  try {
    const store = await openCopyStore(copies, await findOwner(directory));
    for (const series of listSeries(store, await listClaims(store))) {
      const stems = new Set((await listCopies(series, { isEnough: () => false })).map(({ name }) => toStem(name)));
      const spans = listCopiedSpans((await listCopies(series, { stems })).map(({ name }) => name));
      sources.push({ place: describeSource({ series, directory }), spans });
    }
  } catch (error) {
    if (sources.every(({ spans }) => spans.length === 0)) throw error;
    lookup.onWarning(`the copies cannot be listed: ${(error as Error).message}`);
  }
  return sources;
}
