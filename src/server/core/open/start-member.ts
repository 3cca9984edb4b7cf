import { SimpleTokens } from "../../../store/auth/index.ts";
import { claimRecovery, endRecovery, removeAcceptedLosses, StateRecord } from "../../../store/datadir/state/index.ts";
import { rebuildV2 } from "../../../store/snapshot/index.ts";
import { QuotaAlarm } from "../maintenance/quota-alarm.ts";
import { openRevisionsFile } from "../maintenance/revisions-file.ts";
import { Cluster } from "../membership/cluster.ts";
import type { MemberDeps, MemberDirs } from "../options/member-deps.ts";
import type { MemberOptions } from "../options/member-options.ts";
import { removeStaged } from "../repair/staged-files.ts";
import { MemberRuntime, type RunningMember } from "../runtime/member-runtime.ts";
import type { RuntimeDeps } from "../runtime/runtime-deps.ts";
import { KeptBackends } from "../snapshots/kept-backends.ts";
import { StoreFiles } from "../snapshots/store-files.ts";
import { TermFile } from "../snapshots/term-file.ts";
import { LiveState } from "../state-machine/live-state.ts";
import { loadState } from "../state-machine/load-state.ts";
import { forceNewCluster } from "./force-new-cluster.ts";
import { reconcile } from "./log-and-store.ts";
import { openData } from "./open-data.ts";
import { expectedMembers } from "./open-log.ts";
import { removedError } from "./start-error.ts";

/**
 * Starts a member from its data directory, or creates a new one: opens the log, loads the state, and applies the
 * entries that the state does not include yet.
 * @throws {WalCorruptionError | WalError | StartError | BackendError | CorruptPageError} naming what is damaged and
 * cannot be repaired
 */
export async function startMember(
  given: MemberOptions,
  deps: MemberDeps & Pick<RuntimeDeps, "repair">,
  dirs: MemberDirs,
): Promise<RunningMember> {
  const { clock, logger, disk, repair } = deps;
  // A process that has restarted itself has the settings of its first start. A repair must not change the membership.
  const { forceNewCluster: _forced, recovery: _requested, ...repeatable } = given;
  const options: MemberOptions = repair?.deps.fault === undefined ? given : repeatable;
  const metrics = deps.metrics.etcd;
  const storeFiles = new StoreFiles(disk, {
    dir: dirs.snap,
    clock,
    onSync: (tookMs) => metrics.etcd_snap_db_fsync_duration_seconds.observe(tookMs / 1_000),
  });
  const load: RuntimeDeps["load"] = (from, how) => loadState(from, { ...options, ...how, clock });
  const record = repair?.record ?? new StateRecord({ ...deps, dirs });
  const { log: found, loaded } = await openData(options, { ...deps, dirs, record, storeFiles, load });
  // No closure may refer to `loaded`: it would keep that state in memory after a snapshot has replaced it.
  const { backend, membership } = loaded;
  const { identity } = found;
  const cluster = new Cluster({
    membership,
    identity,
    expected: expectedMembers(identity, options, deps.sha1),
    ownVersion: options.version,
    logger,
    metrics,
  });
  cluster.checkOwnVersion();
  const { term: lastTerm = 0, index: lastIndex = 0 } =
    found.persisted.entries.at(-1) ?? found.persisted.snapshot?.metadata ?? {};
  const recovers =
    options.recovery !== undefined && (await claimRecovery({ lastTerm, lastIndex }, { ...deps, record }));
  const recovery = recovers ? options.recovery : undefined;
  const forced = recovery ?? options.forceNewCluster;
  if (forced === undefined && cluster.isRemoved(identity.memberId)) throw removedError(identity.memberId);
  const { consistentIndex } = backend;
  const reconciled = await reconcile(found, {
    consistentIndex,
    storePath: dirs.store,
    logger,
    v2State: () => cluster.v2State(),
    members: () => membership.members(),
  });
  await removeAcceptedLosses(disk, record.dir);
  await removeStaged(disk, dirs);
  if (record.state.pending !== undefined) await record.update({ pending: undefined });
  else await record.convert();
  const log =
    forced === undefined
      ? reconciled
      : await forceNewCluster(reconciled, {
          storeIndex: consistentIndex.index,
          peerUrls: forced.peerUrls,
          raisesRevision: recovers,
          isRemoved: (id) => cluster.isRemoved(id),
          wasMade: (change, learners) => cluster.wasMade(change, learners),
          logger,
        });
  if (recovers) await endRecovery({ ...deps, record });
  // Earlier versions had no v2 store, but their logs and snapshots may contain requests to it.
  if (loaded.v2.index === 0 && consistentIndex.index > 0) {
    const { snapshot, entries } = reconciled.persisted;
    const applied = entries.filter(({ index }) => index <= consistentIndex.index);
    rebuildV2(loaded.v2, { snapshot, entries: applied, logger });
  }
  const { entries, hardState } = log.persisted;
  cluster.expectReplay(entries.filter(({ index }) => index > consistentIndex.index && index <= hardState.commit));
  const { quotaBytes, stepKeys } = options;
  const { tokenTtlMs: ttlMs } = deps.credentials;
  const state = new LiveState(loaded, {
    quotaBytes,
    cluster,
    tokens: new SimpleTokens({ clock, ttlMs }),
    metrics,
    logger,
    stepKeys,
  });
  metrics.etcd_server_quota_backend_bytes.readFrom(() => state.quota.limitBytes);
  const ownId = identity.memberId;
  const quotaAlarm = options.autoDisarmQuotaAlarm ? new QuotaAlarm({ ownId, state, record, logger }) : undefined;
  const [termFile, keptBackends] = [new TermFile(disk, dirs), repair?.kept ?? new KeptBackends({ disk, dirs })];
  await keptBackends.refresh();
  const marked = { ...log, persisted: { ...log.persisted, termMarks: await termFile.read() } };
  const revisionsFile = options.autoCompaction.kind === "periodic" ? await openRevisionsFile(disk, dirs) : undefined;
  const parts = { cluster, state, load, record, storeFiles, termFile, keptBackends, quotaAlarm, revisionsFile };
  const runtime = new MemberRuntime(options, { ...deps, ...parts, log: marked });
  // A new member has no data to compare.
  if (options.initialCorruptCheck && state.store.currentRevision > 1) await runtime.checkData();
  return runtime.start();
}
