import type { Clock } from "../../../platform/base/index.ts";
import type { Message } from "../../../raft/index.ts";
import type { PeerHandler, PeerTransport } from "../../peer/index.ts";
import type { MemberIdentity } from "../options/member-deps.ts";
import { noPeers } from "../peers/no-peers.ts";

/** An in-memory network between members in one process: in order, lossless, with a delay of one event loop tick. */
export class MemoryNetwork {
  readonly #clock: Clock;
  readonly #handlers = new Map<bigint, PeerHandler>();
  /** Isolated members. */
  readonly isolated = new Set<bigint>();
  /** Lets a test see states that last only until the next message. */
  onDelivered: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readonly connect = (own: MemberIdentity, handler: PeerHandler): PeerTransport => {
    const { memberId } = own;
    this.#handlers.set(memberId, handler);
    const known = new Set<bigint>();
    return {
      ...noPeers(),
      send: (messages) => {
        for (const message of messages) {
          if (known.has(message.to)) this.#deliver(memberId, message);
        }
      },
      setMember: (id) => void known.add(id),
      removeMember: (id) => void known.delete(id),
      activeSinceMs: (id) => (this.#isCut(memberId, id) ? undefined : 0),
      stop: async () => void this.#handlers.delete(memberId),
    };
  };

  /** Reports member `gone` as gone to the given members, whether it is or not. */
  reportGone(gone: bigint, notified: readonly bigint[]): void {
    for (const id of notified) this.#handlers.get(id)?.gone(gone);
  }

  #isCut(a: bigint, b: bigint): boolean {
    return this.isolated.has(a) || this.isolated.has(b) || !this.#handlers.has(b);
  }

  #deliver(from: bigint, message: Message): void {
    this.#clock.soon(() => {
      if (!this.#isCut(from, message.to)) this.#handlers.get(message.to)?.receive(message);
      else this.#handlers.get(from)?.unreachable(message.to);
      this.onDelivered?.();
    });
  }
}
