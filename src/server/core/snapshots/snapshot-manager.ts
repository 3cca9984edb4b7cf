import type { Clock, Logger } from "../../../platform/base/index.ts";
import type { Metrics } from "../../../platform/host/index.ts";
import type { Message, RaftNode, Snapshot } from "../../../raft/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import type { PeerHandler } from "../../peer/index.ts";
import type { EntryApplier } from "../consensus/entry-applier.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { Cluster } from "../membership/cluster.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { Peers } from "../peers/peers.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import type { LoadedState, LoadOptions } from "../state-machine/load-state.ts";
import type { KeptBackends } from "./kept-backends.ts";
import { type AppliedPosition, RaftSnapshots } from "./raft-snapshots.ts";
import { hasLatestWrites } from "./same-writes.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";
import { SnapshotSender } from "./snapshot-sender.ts";
import type { StoreFiles } from "./store-files.ts";
import type { TermFile } from "./term-file.ts";

interface SnapshotManagerDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly log: OpenedLog;
  readonly cluster: Cluster;
  readonly state: LiveState;
  readonly storeFiles: StoreFiles;
  readonly termFile: TermFile;
  readonly keptBackends: KeptBackends;
  /** Loads the state from a backend. */
  load(backend: Backend, options: LoadOptions): Promise<LoadedState>;
  readonly raft: RaftNode;
  readonly applier: EntryApplier;
  readonly peers: Peers;
  /** Replaces the running state. */
  replaceState(loaded: LoadedState): void;
  /** Wakes the raft loop. */
  poke(): void;
  failed(error: unknown): void;
}

/** Coordinates raft snapshots: taking them to compact the local log, sending them, and receiving them. */
export class SnapshotManager {
  readonly #own: RaftSnapshots;
  readonly #sender: SnapshotSender;
  readonly #receiver: SnapshotReceiver;

  constructor(options: MemberOptions, deps: SnapshotManagerDeps) {
    this.#own = createOwn(options, deps, () => this.#sender.holdsLog);
    this.#sender = createSender(deps);
    this.#receiver = createReceiver(options, deps);
    deps.cluster.onVersionLowered(() => this.#own.cut());
    // The member may have crashed after the version was lowered but before the log was cut, so cut it again.
    if (deps.cluster.versions.downgrade.enabled) this.#own.cut();
  }

  /** Call this when entries were applied. */
  applied(position: AppliedPosition): void {
    this.#own.applied(position);
  }

  /** The state after the entry at `index` has replaced the running one. */
  replaced(index: number): void {
    this.#own.replaced(index);
  }

  /** See `RaftSnapshots.cut`. */
  cut(): void {
    this.#own.cut();
  }

  /** See `RaftSnapshots.take`. */
  takeOwn(writeEntry: () => Promise<unknown>): Promise<void> {
    return this.#own.take(writeEntry);
  }

  send(message: Message): void {
    this.#sender.send(message);
  }

  readonly receive: PeerHandler["receiveSnapshot"] = (message, body) => this.#receiver.receive(message, body);

  /** See `RaftLoopOutputs`. */
  save(snapshot: Snapshot): Promise<void> {
    return this.#receiver.save(snapshot);
  }

  /** See `RaftLoopOutputs`. */
  restore(snapshot: Snapshot): Promise<void> {
    return this.#receiver.restore(snapshot);
  }

  stopSending(): void {
    this.#sender.stop();
  }

  stopReceiving(): Promise<void> {
    return this.#receiver.stop();
  }

  /** Resolves when no snapshot is in progress. Call this after `stopReceiving`. */
  async settled(): Promise<void> {
    await this.#receiver.settled();
    await this.#own.settled();
  }
}

/** The WAL supplies no entries from before its snapshot, so their marks are saved first. */
function withMarks({
  log: { files },
  raft,
  termFile,
}: SnapshotManagerDeps): Pick<OpenedLog["files"], "purge" | "save"> {
  return {
    purge: (kept) => files.purge(kept),
    save: (snapshot) => termFile.save(raft.termMarks).then(() => files.save(snapshot)),
  };
}

function createOwn(options: MemberOptions, deps: SnapshotManagerDeps, holdsLog: () => boolean): RaftSnapshots {
  const { raft, log, state, cluster, clock, logger, failed } = deps;
  const [{ wal }, files] = [log, withMarks(deps)];
  const v2State = () => cluster.v2State();
  return new RaftSnapshots(
    { raft, wal, files, state, clock, logger, v2State, holdsLog, failed },
    { ...options, lastSnapshotIndex: log.persisted.applied },
  );
}

function createSender(deps: SnapshotManagerDeps): SnapshotSender {
  const { raft, state, cluster, applier, peers, poke, clock, logger } = deps;
  return new SnapshotSender({
    raft,
    state,
    applied: () => applier.applied,
    v2State: () => cluster.v2State(),
    v2Cluster: (of) => cluster.v2Cluster(of),
    findStoreKind: (id) => peers.findStoreKind(id),
    send: (message, body) => peers.sendSnapshot(message, body),
    failed: (to) => {
      raft.reportSnapshot(to, false);
      poke();
    },
    clock,
    logger,
  });
}

/** While a received state exists beside the running state, each gets half of the page cache. */
function createReceiver({ pageCacheBytesMax }: MemberOptions, deps: SnapshotManagerDeps): SnapshotReceiver {
  const { log, raft, applier, state, peers, storeFiles, load, clock, logger, metrics } = deps;
  return new SnapshotReceiver({
    ownId: log.identity.memberId,
    raft,
    deliver: (message) => peers.deliver(message),
    wal: log.wal,
    snapshotFiles: withMarks(deps),
    storeFiles,
    applier,
    backend: () => state.backend,
    hasLatestWrites: ({ store }) => hasLatestWrites(store, state.store),
    keepBackend: () => deps.keptBackends.keep(state.backend),
    load: (backend) => {
      const half = Math.floor(pageCacheBytesMax / 2);
      state.store.limitPageCache(half);
      return load(backend, { pageCacheBytesMax: half });
    },
    replace: (loaded) => deps.replaceState(loaded),
    secondGone: () => state.store.limitPageCache(pageCacheBytesMax),
    metrics: metrics.etcd,
    clock,
    logger,
  });
}
