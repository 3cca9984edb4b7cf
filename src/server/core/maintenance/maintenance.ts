import type { Clock, Logger } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { RaftView } from "../consensus/raft-view.ts";
import { LeaseExpirer } from "../leases/lease-expirer.ts";
import type { MemberLeases } from "../leases/member-leases.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import { type AutoCompactor, startAutoCompactor } from "./auto-compaction.ts";
import { BackendCommitter } from "./backend-committer.ts";
import { CompactionRunner } from "./compaction-runner.ts";
import type { QuotaAlarm } from "./quota-alarm.ts";
import type { RevisionsFile } from "./revisions-file.ts";

const { AlarmType, CompactionRequest } = etcdserverpb;

/** Requests that maintenance proposes to the cluster. */
interface Requests {
  readonly raft: Pick<RaftView, "isLeader" | "term">;
  readonly leases: Pick<MemberLeases, "revokeExpired" | "checkpoint">;
  readonly alarms: { raise(alarm: etcdserverpb.AlarmType): Promise<void> };
  readonly kv: { compact(request: etcdserverpb.CompactionRequest): Promise<void> };
}

interface MaintenanceDeps {
  readonly state: LiveState;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: EtcdMetrics;
  readonly member: Requests;
  readonly quotaAlarm?: Pick<QuotaAlarm, "applied"> | undefined;
  readonly revisionsFile?: RevisionsFile | undefined;
  failed(error: unknown): void;
}

/** Background work: committing the store, expired leases, automatic compaction. */
export class Maintenance {
  readonly #options: MemberOptions;
  readonly #deps: MaintenanceDeps;
  readonly #committer: BackendCommitter;
  readonly #compactions: CompactionRunner;
  readonly #leases: LeaseExpirer;
  #compactor: AutoCompactor | undefined;

  constructor(options: MemberOptions, deps: MaintenanceDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#committer = this.#createCommitter();
    this.#compactions = new CompactionRunner(deps);
    this.#leases = this.#createLeaseExpirer();
  }

  start(): void {
    const { clock, logger, state, member, revisionsFile } = this.#deps;
    this.#compactions.run();
    this.#compactor = startAutoCompactor(this.#options.autoCompaction, {
      clock,
      logger,
      revisionsFile,
      target: {
        currentRevision: () => state.store.currentRevision,
        isLeader: () => member.raft.isLeader,
        compact: (revision) => member.kv.compact(CompactionRequest.create({ revision: BigInt(revision) })),
      },
    });
  }

  /** Entries up to `index` are applied to the store. */
  applied(index: number): void {
    this.#committer.applied(index);
    this.#deps.quotaAlarm?.applied();
  }

  /** Starts to remove compacted revisions in the background, if there are any. */
  compact(): void {
    this.#compactions.run();
  }

  /** A request was rejected because the store is full. */
  spaceExhausted(): void {
    const { member, logger } = this.#deps;
    member.alarms.raise(AlarmType.NOSPACE).catch((error: unknown) => {
      logger.warn("failed to raise alarm", { alarm: "NOSPACE", error: String(error) });
    });
  }

  stop(): void {
    this.#compactor?.stop();
    this.#leases.stop();
  }

  /** Stops the backend commits. Call it last, because the other parts may change the store until they stop. */
  stopCommits(): void {
    this.#committer.stop();
  }

  #createCommitter(): BackendCommitter {
    const { state, clock, metrics, failed } = this.#deps;
    const { backendBatchIntervalMs: intervalMs, backendBatchEntries: entriesMax } = this.#options;
    const duration = metrics.etcd_disk_backend_commit_duration_seconds;
    const committed = (tookMs: number): void => duration.observe(tookMs / 1_000);
    return new BackendCommitter({ state, clock, committed, failed }, { intervalMs, entriesMax });
  }

  #createLeaseExpirer(): LeaseExpirer {
    const { state, clock, logger, metrics, member } = this.#deps;
    return new LeaseExpirer({
      state,
      clock,
      logger,
      term: () => member.raft.term,
      revoke: (id) => member.leases.revokeExpired(id),
      checkpoint: (due) => member.leases.checkpoint(due),
      expired: (count) => metrics.etcd_debugging_server_lease_expired_total.inc(count),
    });
  }
}
