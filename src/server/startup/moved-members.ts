// Handles members whose addresses changed while all were down. This member dials the new URLs, and once there is a
// leader, the cluster commits them through its log. The set of voters never changes, so members given different
// addresses cannot split into two clusters.
import { type Clock, EtcdError, formatHexId, type Logger, sleep } from "../../platform/base/index.ts";
import { type MovedPeer, type MovedPeers, movedPeersMarker, readMovedPeers } from "../../store/datadir/layout/index.ts";
import type { Member, MemberPlace } from "../core/index.ts";

/**
 * Delay before updating another member's URLs. Each member knows its own best and goes first, but upstream members
 * never update theirs.
 */
const othersDelayMs = 5_000;
const pollIntervalMs = 1_000;

interface Recording {
  readonly member: Pick<Member, "id" | "members">;
  /** --initial-advertise-peer-urls */
  readonly advertised: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
}

export class MovedMembers {
  readonly #dataDir: string;
  readonly #moved: ReadonlyMap<bigint, MovedPeer>;

  constructor(dataDir: string, moved: MovedPeers) {
    this.#dataDir = dataDir;
    this.#moved = new Map(Object.entries(moved).map(([id, peer]) => [BigInt(`0x${id}`), peer]));
  }

  /**
   * Returns undefined if no member has moved.
   * @throws {Error}
   */
  static async read(dataDir: string): Promise<MovedMembers | undefined> {
    const moved = await readMovedPeers(dataDir);
    return moved === undefined ? undefined : new MovedMembers(dataDir, moved);
  }

  urlsOf(id: bigint, recorded: readonly string[]): readonly string[] {
    const { from, to, via } = this.#moved.get(id) ?? {};
    const isFormer = [from, via].some((urls) => urls !== undefined && isSame(urls, recorded));
    return isFormer ? to! : recorded;
  }

  /** The current URLs for fetching a member's store. Those recorded in a snapshot may be stale. */
  placeOf({ id, peerUrls, clientUrls }: MemberPlace): MemberPlace {
    const to = this.#moved.get(id)?.to;
    if (to === undefined) return { id, peerUrls, clientUrls };
    const { hostname } = new URL(to[0]!);
    const moved = clientUrls.map((clientUrl) => {
      return clientUrl.startsWith("unix") ? clientUrl : Object.assign(new URL(clientUrl), { hostname }).origin;
    });
    return { id, peerUrls: to, clientUrls: moved };
  }

  /**
   * Call this once the member serves. Resolves when the cluster has recorded all URLs and the local record of the move
   * is deleted.
   */
  async record({ advertised, member, clock, logger }: Recording): Promise<void> {
    const startedMs = clock.monotonicMs();
    for (;;) {
      const isDelaying = clock.monotonicMs() - startedMs < othersDelayMs;
      const members = await member.members.list({ linearizable: false });
      // This machine is authoritative only for its own URLs.
      const left = members.flatMap(({ id, peerUrls }) => {
        const last = id === member.id ? advertised : this.urlsOf(id, peerUrls);
        return isSame(last, peerUrls) ? [] : [{ id, peerUrls, last }];
      });
      if (left.length === 0) break;
      for (const { id, last, peerUrls } of left) {
        if (id !== member.id && isDelaying) continue;
        const isTaken = members.some((other) => other.id !== id && other.peerUrls.some((url) => last.includes(url)));
        const to = isTaken ? this.#moved.get(id)?.via : last;
        // Another member has to release the URL first.
        if (to === undefined || isSame(to, peerUrls)) continue;
        const fields = { "member-id": formatHexId(id), "peer-urls": to };
        try {
          await member.members.update(id, to);
          logger.info("recorded the new peer URLs of a moved member", fields);
        } catch (error) {
          if (error instanceof EtcdError && error.kind === "Stopped") return;
          const reason = { ...fields, error: String(error) };
          logger.warn("cannot record the new peer URLs of a moved member yet", reason);
        }
      }
      await sleep(clock, pollIntervalMs);
    }
    await movedPeersMarker(this.#dataDir).remove();
  }
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  return some.toSorted().join() === others.toSorted().join();
}
