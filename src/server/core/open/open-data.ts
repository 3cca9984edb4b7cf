// Opens a member's WAL and backend, after any repair that they need.
import { isUnreadable } from "../../../platform/base/index.ts";
import { BoltError } from "../../../store/backend/bolt/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { MemberDeps, MemberDirs } from "../options/member-deps.ts";
import type { MemberOptions } from "../options/member-options.ts";
import { type DataFault, describeDamage, isStoreDamage } from "../repair/data-fault.ts";
import type { FoundLog } from "../repair/inspect-log.ts";
import { uncachedDisk } from "../repair/scrubber.ts";
import type { RuntimeDeps } from "../runtime/runtime-deps.ts";
import type { LoadedState } from "../state-machine/load-state.ts";
import { finishReplacement } from "./finish-replacement.ts";
import { checkNotBehind } from "./log-and-store.ts";
import { listMembers, openMemberLog } from "./open-log.ts";
import { repairData } from "./repair-data.ts";
import { BackendBehindError } from "./start-error.ts";

type DataDeps = MemberDeps &
  Pick<RuntimeDeps, "repair" | "record" | "storeFiles" | "load"> & { readonly dirs: MemberDirs };

interface OpenedData {
  readonly log: OpenedLog;
  readonly loaded: LoadedState;
}

/** @throws {StartError} with a remedy if the data is damaged and cannot be repaired */
export async function openData(options: MemberOptions, deps: DataDeps): Promise<OpenedData> {
  const { repair } = deps;
  if (repair === undefined) return deps.record.load().then(() => open(options, deps));
  const expected = options.join?.members ?? listMembers(options, deps.sha1);
  const repairDeps = { ...deps, options, repair, expected };
  const found = await repairData({ ...repairDeps, fault: repair.deps.fault });
  try {
    return await open(options, { ...deps, found });
  } catch (error) {
    const fault = findFault(error);
    if (fault === undefined) throw error;
    return open(options, { ...deps, found: await repairData({ ...repairDeps, fault }) });
  }
}

/** The fault that a failure to open the inspected data shows, if any. */
function findFault(error: unknown): DataFault | undefined {
  // Damage since the inspection can cut off the backend's last writes. Another inspection sees the gap by itself.
  if (error instanceof BackendBehindError)
    return { kind: "damaged", cause: "the backend is behind the WAL", peers: [] };
  if (!isStoreDamage(error) && !(error instanceof BoltError)) return undefined;
  // Loading checks more than checksums.
  return { kind: "damaged", cause: describeDamage(error), peers: [], isFatal: true, isHidden: !isUnreadable(error) };
}

async function open(options: MemberOptions, deps: DataDeps & { readonly found?: FoundLog }): Promise<OpenedData> {
  let backend = await deps.openBackend();
  let log: OpenedLog | undefined;
  try {
    log = await openMemberLog(options, deps, deps.dirs);
    backend = await finishReplacement(log.persisted.snapshot, { ...deps, backend });
    checkNotBehind(log, { consistentIndex: backend.consistentIndex, storePath: deps.dirs.store });
    // A member that starts with damaged values must not offer its backend to the others.
    if (deps.repair?.isIntact === false) await backend.scrub(uncachedDisk(deps.disk));
    return { log, loaded: await deps.load(backend, { pageCacheBytesMax: options.pageCacheBytesMax }) };
  } catch (error) {
    await Promise.allSettled([log?.wal.close(), backend.close()]);
    throw error;
  }
}
