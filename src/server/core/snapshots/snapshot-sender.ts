import { type Clock, errorMessage, formatHexId, type Logger, type Timer } from "../../../platform/base/index.ts";
import type { ConfState, Message, RaftNode, Snapshot } from "../../../raft/index.ts";
import type { ConsistentIndex } from "../../../store/backend/index.ts";
import { planStoreImage, serializeV2State } from "../../../store/snapshot/index.ts";
import type { PeerTransport, SnapshotBody } from "../../peer/index.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import { filesBody } from "./files-body.ts";
import { logHeldAfterSnapshotMs, outgoingSnapshotsMax } from "./limits.ts";

interface SnapshotSenderDeps {
  readonly raft: Pick<RaftNode, "role" | "term" | "confState">;
  readonly state: Pick<LiveState, "backend">;
  /** Index of the last entry applied. */
  applied(): number;
  /** The membership as a v2 tree without keys. */
  v2State(): Buffer;
  /** Returns node /0 of the v2 tree, which lists the members, or undefined if the receiver has no v2 store. */
  v2Cluster(of: { readonly isAppliance: boolean }): string | undefined;
  readonly findStoreKind: PeerTransport["findStoreKind"];
  readonly send: PeerTransport["sendSnapshot"];
  /** The snapshot was not sent. */
  failed(to: bigint): void;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Outgoing {
  readonly snapshot: Snapshot;
  readonly body: SnapshotBody;
}

/** The content of a snapshot at a point in time, besides the store. */
interface CapturedState {
  readonly applied: number;
  readonly confState: ConfState;
  readonly v2State: Buffer;
  readonly v2Cluster: string | undefined;
}

/**
 * Sends the current state when the raft node requests a snapshot. A newer state serves the follower just as well as the
 * snapshot that raft has recorded, so no copy of an older state has to be kept.
 */
export class SnapshotSender {
  readonly #deps: SnapshotSenderDeps;
  #sending = 0;
  #release: Timer | undefined;
  #stopped = false;

  constructor(deps: SnapshotSenderDeps) {
    this.#deps = deps;
  }

  /** A member is receiving a snapshot, or has just received one, and needs the log entries after it. */
  get holdsLog(): boolean {
    return this.#sending > 0 || this.#release !== undefined;
  }

  /** Sends the message with the current state, or reports a failure: then the raft node tries again. */
  send(message: Message): void {
    if (this.#stopped || this.#sending >= outgoingSnapshotsMax) {
      this.#deps.failed(message.to);
      return;
    }
    this.#sending++;
    this.#build(message).catch((error: unknown) => {
      this.#ended();
      if (this.#stopped) return;
      const reason = errorMessage(error);
      this.#deps.logger.warn("failed to send database snapshot", {
        "remote-peer-id": formatHexId(message.to),
        error: reason,
      });
      this.#deps.failed(message.to);
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#release?.cancel();
    this.#release = undefined;
  }

  async #build(message: Message): Promise<void> {
    const { findStoreKind, send } = this.#deps;
    const { snapshot, body } =
      findStoreKind(message.to) === "same-format" ? this.#asFiles(message) : await this.#asBolt(message);
    try {
      this.#checkStillLeader(message);
    } catch (error) {
      body.close();
      throw error;
    }
    send({ ...message, snapshot }, this.#counted(body));
  }

  async #asBolt(message: Message): Promise<Outgoing> {
    const { state, clock, findStoreKind } = this.#deps;
    const isForAppliance = findStoreKind(message.to) !== "upstream";
    let captured: CapturedState | undefined;
    const store = await state.backend.snapshot(() => {
      captured = this.#capture(isForAppliance);
    });
    try {
      const clusterNode = captured!.v2Cluster;
      const v2State =
        clusterNode === undefined ? captured!.v2State : await serializeV2State(store, { clusterNode, clock });
      const snapshot = this.#buildSnapshot(message, store.consistentIndex, { ...captured!, v2State });
      const { confState } = snapshot.metadata;
      return { snapshot, body: await planStoreImage({ snapshot: store, confState, clock, isForAppliance }) };
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  #asFiles(message: Message): Outgoing {
    const { backend } = this.#deps.state;
    const snapshot = this.#buildSnapshot(message, backend.consistentIndex, this.#capture());
    const snapshotAt = (): ((position: ConsistentIndex) => Snapshot) => {
      const captured = this.#capture();
      return (position) => {
        this.#checkStillLeader(message);
        return this.#buildSnapshot(message, position, captured);
      };
    };
    return { snapshot, body: filesBody({ backend, snapshotAt }) };
  }

  #capture(isAppliance = true): CapturedState {
    const { raft, applied, v2State, v2Cluster } = this.#deps;
    return {
      applied: applied(),
      confState: raft.confState(),
      v2State: v2State(),
      v2Cluster: v2Cluster({ isAppliance }),
    };
  }

  #buildSnapshot({ to }: Message, { index, term }: ConsistentIndex, captured: CapturedState): Snapshot {
    const { applied, confState, v2State } = captured;
    if (index !== applied) throw new Error("the member is still replaying its own log");
    if (![...confState.voters, ...confState.learners].includes(to)) {
      throw new Error("its receiver is not in the applied configuration yet");
    }
    return { data: v2State, metadata: { index, term, confState } };
  }

  /** Reading the store has taken some time, so check again. */
  #checkStillLeader({ term }: Message): void {
    const { raft } = this.#deps;
    if (this.#stopped) throw new Error("the member is stopping");
    if (raft.role !== "leader" || raft.term !== term) throw new Error("this member is no longer the leader");
  }

  #counted({ format, sizeBytes, chunks, close }: SnapshotBody): SnapshotBody {
    let isClosed = false;
    return {
      format,
      sizeBytes,
      chunks,
      close: () => {
        if (isClosed) return;
        isClosed = true;
        close();
        this.#ended();
      },
    };
  }

  #ended(): void {
    this.#sending--;
    if (this.#stopped) return;
    this.#release?.cancel();
    this.#release = this.#deps.clock.after(logHeldAfterSnapshotMs, () => {
      this.#release = undefined;
    });
  }
}
