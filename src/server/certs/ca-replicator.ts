// Sends this member's copy of the CA to every other member that has a different one. They do the same, so all copies
// converge, with or without a quorum.
import type { Clock, Logger } from "../../platform/base/index.ts";
import { type PeerDialer, SharedCaRejection, sendSharedCa } from "../peer/index.ts";
import { compareIntervalMs, resendMs } from "./limits.ts";
import type { LocalCa } from "./local-ca.ts";

export interface Peer {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
}

interface ReplicatorDeps {
  readonly ca: LocalCa;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly dial: PeerDialer;
}

interface Progress {
  /** The copy that the member got last; undefined after a failure. */
  digest: string | undefined;
  /** Infinite while a request is in progress. */
  nextMs: number;
  rejection?: string;
}

/** The response to a copy. It stops a revoked sender that the receiver has admitted, as release 1.0 may. */
export interface MergeResponse {
  readonly revokedMachines: Readonly<Record<string, string>>;
}

export class CaReplicator {
  readonly #deps: ReplicatorDeps;
  #progress = new Map<bigint, Progress>();

  constructor(deps: ReplicatorDeps) {
    this.#deps = deps;
  }

  /** Starts the requests that are due. */
  poll(peers: readonly Peer[]): void {
    const { ca, clock } = this.#deps;
    if (ca.last === undefined) return;
    this.#progress = new Map(peers.map(({ id }) => [id, this.#progress.get(id) ?? { digest: undefined, nextMs: 0 }]));
    for (const peer of peers) {
      const progress = this.#progress.get(peer.id)!;
      const isChanged = (progress.digest ?? ca.digest) !== ca.digest && Number.isFinite(progress.nextMs);
      if (isChanged || clock.monotonicMs() >= progress.nextMs) void this.#send(peer, progress);
    }
  }

  async #send(peer: Peer, progress: Progress): Promise<void> {
    const { ca, clock, logger } = this.#deps;
    const [digest, { state }] = [ca.digest, ca.last!];
    progress.nextMs = Number.POSITIVE_INFINITY;
    try {
      const response = await sendSharedCa(this.#deps, peer, { digest, format: () => JSON.stringify(state) });
      if (response !== undefined) {
        const { revokedMachines } = JSON.parse(response) as MergeResponse;
        await ca.use((own) => own.merge({ ...own.state, revokedMachines }));
      }
      Object.assign(progress, { digest, nextMs: clock.monotonicMs() + compareIntervalMs, rejection: undefined });
    } catch (error) {
      const { message } = error as Error;
      // The transport reports members that are down.
      if (error instanceof SharedCaRejection && message !== progress.rejection) {
        logger.warn("cannot share the CA with a member", { member: peer.name, error: message });
        progress.rejection = message;
      }
      Object.assign(progress, { digest: undefined, nextMs: clock.monotonicMs() + resendMs });
    }
  }
}
