// Fills a backend from the member's own WAL, or from another member.
import { formatHexId, removeTree } from "../../../platform/base/index.ts";
import { Metrics } from "../../../platform/host/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import { importStore, readStorePosition } from "../../../store/snapshot/index.ts";
import { readCommitted } from "../../../store/wal/index.ts";
import type { MemberDeps, MemberIdentity, MemberPlace } from "../options/member-deps.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { Repair } from "../repair/repair.ts";
import { stagingDirs } from "../repair/staged-files.ts";
import { StoreFiles } from "../snapshots/store-files.ts";
import { replayEntries } from "../state-machine/replay.ts";
import { hashForStore } from "../users/member-users.ts";

export interface BuildDeps extends Pick<MemberDeps, "credentials"> {
  readonly options: MemberOptions;
  readonly identity: MemberIdentity;
  readonly repair: Repair;
}

/** Applies the WAL's entries up to `lastIndex` that the backend lacks. */
export async function replayLog(backend: Backend, deps: BuildDeps & { readonly lastIndex: number }): Promise<void> {
  const { lastIndex, identity, options, credentials } = deps;
  const { disk, dirs, clock, logger } = deps.repair.deps;
  const fromIndex = backend.consistentIndex.index;
  if (fromIndex >= lastIndex) return;
  const hashPassword = (password: string): Promise<string> => hashForStore(credentials.passwords, password);
  const replay = { identity, options, clock, logger, hashPassword, metrics: new Metrics().etcd };
  for await (const committed of readCommitted(disk, { dir: dirs.wal, clock, lastIndex })) {
    const { index } = backend.consistentIndex;
    const entries = committed.filter((entry) => entry.index > index);
    if (entries.length === 0) continue;
    if (entries.at(-1)!.index !== index + entries.length) break;
    await replayEntries({ backend, entries }, replay);
  }
  const { index } = backend.consistentIndex;
  if (index < lastIndex) throw new Error(`cannot read the WAL after index ${index}`);
  logger.info("rebuilt the backend from the WAL", { "from-index": fromIndex, "store-index": index });
}

/** Copies another member's backend into the empty one in the staging directory. */
export async function fetchBackend(
  backend: Backend,
  { identity, repair, from, indexMin }: BuildDeps & { readonly from: MemberPlace; readonly indexMin: number },
): Promise<void> {
  const { disk, dirs, sources, clock, logger } = repair.deps;
  const fields = { "remote-peer-id": formatHexId(from.id), "peer-urls": from.peerUrls };
  logger.info("fetching a copy of the backend from another member", fields);
  const dir = `${stagingDirs(dirs).store}/download`;
  await disk.makeDirectory(dir);
  const download = new StoreFiles(disk, { dir, clock });
  await download.receive(0, sources.fetch(identity, from));
  const { file, close } = await download.open(0);
  try {
    const metadata = await readStorePosition(file);
    if (metadata.index < indexMin) throw new Error(`its store ends at index ${metadata.index}, before ${indexMin}`);
    await importStore({ file, metadata, backend, clock, logger });
  } finally {
    await close();
  }
  await removeTree(disk, dir);
  logger.info("rebuilt the backend from another member", { ...fields, "store-index": backend.consistentIndex.index });
}
