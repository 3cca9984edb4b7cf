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

type SendState =
  /** It is not known which copy the member has, because none was sent yet or the last request failed. */
  | { readonly kind: "unknown"; readonly nextMs: number }
  | { readonly kind: "sending" }
  /** The member has received the copy with this digest. */
  | { readonly kind: "sent"; readonly digest: string; readonly nextMs: number };

interface Progress {
  state: SendState;
  /** The member's last rejection, which is remembered so that it is logged only once. */
  rejection?: string | undefined;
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
    const initial: SendState = { kind: "unknown", nextMs: 0 };
    this.#progress = new Map(peers.map(({ id }) => [id, this.#progress.get(id) ?? { state: initial }]));
    for (const peer of peers) {
      const progress = this.#progress.get(peer.id)!;
      const { state } = progress;
      if (state.kind === "sending") continue;
      const isChanged = state.kind === "sent" && state.digest !== ca.digest;
      if (isChanged || clock.monotonicMs() >= state.nextMs) void this.#send(peer, progress);
    }
  }

  async #send(peer: Peer, progress: Progress): Promise<void> {
    const { ca, clock, logger } = this.#deps;
    const [digest, { state }] = [ca.digest, ca.last!];
    progress.state = { kind: "sending" };
    try {
      await sendSharedCa(this.#deps, peer, { digest, format: () => JSON.stringify(state) });
      progress.state = { kind: "sent", digest, nextMs: clock.monotonicMs() + compareIntervalMs };
      progress.rejection = undefined;
    } catch (error) {
      const { message } = error as Error;
      // The transport reports members that are down.
      if (error instanceof SharedCaRejection && message !== progress.rejection) {
        logger.warn("cannot share the CA with a member", { member: peer.name, error: message });
        progress.rejection = message;
      }
      progress.state = { kind: "unknown", nextMs: clock.monotonicMs() + resendMs };
    }
  }
}
