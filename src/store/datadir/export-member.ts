import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { etcdVersion } from "../../platform/base/index.ts";
import { isRaiseEntry } from "../apply/index.ts";
import { type Backend, openLevelBackend } from "../backend/index.ts";
import {
  encodeV2Cluster,
  encodeV2State,
  hasV34Members,
  isNewer,
  loadMembership,
  type MembershipStore,
} from "../membership/index.ts";
import { planStoreImage, serializeV2State } from "../snapshot/index.ts";
import { hasV2Keys } from "../v2store/index.ts";
import { adaptLog, copyLog, lowerVersion, startLogAtStoreIndex, toConfState } from "./copied-log.ts";
import { acquireDataDir, type MemberTools } from "./data-dir.ts";
import { listMemberNames, type MemberImport, type MovedMember } from "./import-member.ts";
import { type DataDirLock, memberPaths } from "./layout/index.ts";
import { copyDatabases, exists, makeDataDir } from "./new-directory.ts";
import { writeOrigin } from "./origin.ts";
import { checkSameStore, openStoreFile } from "./store-file.ts";

interface MemberExport extends MemberImport {
  /** The version of the etcd that will use the data, such as `3.4.0`. If undefined, the cluster version is kept. */
  readonly targetVersion: string | undefined;
}

/**
 * Creates a data directory for upstream etcd with everything from a member of the appliance; see `importMember`. The
 * member's own directory is only read: a copy of its store is opened.
 * @throws {Error} with a single-line message, after removing the new directory
 */
export async function exportMember(
  { from, walDir, to, origin, targetVersion }: MemberExport,
  tools: MemberTools,
): Promise<MovedMember> {
  const paths = memberPaths(from, walDir);
  const lock = await lockExportSource(from, tools);
  try {
    return await makeDataDir(to, async (building) => {
      const target = memberPaths(building);
      const log = await copyLog(paths, target, tools);
      await writeOrigin(building, origin);
      const copy = join(building, "store");
      await copyDatabases(paths.store, copy);
      const backend = await openLevelBackend({ path: copy, disk: tools.disk });
      try {
        const { index } = backend.consistentIndex;
        const begin = log.snapshot?.metadata.index ?? 0;
        if (index < begin) {
          throw new Error(
            `Cannot export ${from}: its store ends at index ${index}, and its WAL begins after index ${begin}; start the member once, so that it recovers`,
          );
        }
        if (log.entriesAfter(begin).some(isRaiseEntry)) {
          throw new Error(
            `Cannot export ${from}: its WAL ends with an unfinished recovery, which upstream etcd cannot apply; start the member once, and wait until it is healthy`,
          );
        }
        const membership = await loadMembership({ backend });
        const place = backend.consistentIndex;
        const program = targetVersion ?? membership.clusterVersion ?? etcdVersion;
        await adaptLog({ wal: target.wal, log, place, program, isUpstream: true }, tools);
        const isLowered = targetVersion !== undefined && lowerVersion(membership, targetVersion, tools);
        // Upstream etcd refuses to start during a downgrade to a version other than its own, and 3.4 cannot end a
        // downgrade.
        if (isLowered || hasV34Members(membership.clusterVersion)) membership.forgetDowngrade();
        const v2State = await v2StateFor(program, { backend, membership }, tools);
        if (isLowered || v2State !== undefined) {
          await startLogAtStoreIndex({ ...target, log, membership, place, v2State }, tools);
        }
        const { memberId, clusterId, lastIndex } = log;
        const identity = { memberId, clusterId, lastIndex, storeIndex: index };
        const exported = await exportStore({ backend, membership }, target.upstreamStore, tools);
        return { ...exported, ...identity };
      } finally {
        await backend.close();
        await rm(copy, { recursive: true, force: true });
      }
    });
  } finally {
    lock.release();
  }
}

/** @throws {Error} unless the directory has a stopped member of the appliance */
export async function lockExportSource(from: string, tools: MemberTools): Promise<DataDirLock> {
  const { store } = memberPaths(from);
  if (!(await exists(store))) throw new Error(`${from} holds no member of this etcd: ${store} does not exist`);
  return acquireDataDir(from, tools);
}

/**
 * The v2 state for the snapshot at the start of the exported log; undefined if the target version needs no replacement.
 */
async function v2StateFor(
  program: string,
  { backend, membership }: { readonly backend: Backend; readonly membership: MembershipStore },
  { clock, logger }: MemberTools,
): Promise<Buffer | undefined> {
  if (isNewer("3.6.0", program)) {
    return serializeV2State(backend, { clusterNode: encodeV2Cluster(membership), clock });
  }
  if (!(await hasV2Keys(backend))) return undefined;
  logger.warn(`skipping v2 keys: upstream etcd ${program} has no v2 API`);
  return encodeV2State(membership);
}

async function exportStore(
  { backend, membership }: { readonly backend: Backend; readonly membership: MembershipStore },
  path: string,
  tools: MemberTools,
) {
  tools.logger.info("writing the store");
  await writeStoreFile({ backend, membership }, path, tools);
  const file = await openStoreFile(path);
  try {
    const same = await checkSameStore(file.bolt, backend, tools);
    const memberNames = listMemberNames(membership);
    return { ...same, memberNames };
  } finally {
    await file.close();
  }
}

interface WrittenStore extends Pick<Parameters<typeof planStoreImage>[0], "v2Store"> {
  readonly backend: Backend;
  readonly membership: MembershipStore;
}

/** Writes a store of the appliance to a new bbolt file. */
export async function writeStoreFile(
  { backend, membership, v2Store }: WrittenStore,
  path: string,
  { clock }: Pick<MemberTools, "clock">,
): Promise<void> {
  const confState = toConfState(membership);
  const snapshot = await backend.snapshot();
  const image = await planStoreImage({ snapshot, confState, clock, v2Store });
  try {
    const handle = await open(path, "wx", 0o600);
    try {
      for await (const chunk of image.chunks()) await handle.writeFile(chunk);
    } finally {
      await handle.close();
    }
  } finally {
    image.close();
  }
}
