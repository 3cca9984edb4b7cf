import type { PeerTransport } from "../../peer/index.ts";
import type { Cluster } from "../membership/cluster.ts";

/** Keeps the transport's list of members up to date. */
export class PeerRegistry {
  readonly #transport: Pick<PeerTransport, "setMember" | "removeMember">;
  readonly #cluster: Pick<Cluster, "latestMembers" | "isRemoved">;
  readonly #ownId: bigint;
  /** URLs of the members that the transport knows. */
  readonly #known = new Map<bigint, string>();

  constructor({
    transport,
    cluster,
    ownId,
  }: {
    readonly transport: Pick<PeerTransport, "setMember" | "removeMember">;
    readonly cluster: Pick<Cluster, "latestMembers" | "isRemoved">;
    readonly ownId: bigint;
  }) {
    this.#transport = transport;
    this.#cluster = cluster;
    this.#ownId = ownId;
  }

  /**
   * Call this at startup and whenever the configuration may have changed. A member that is not in the log yet may be
   * known from the settings: only removed members are dropped.
   */
  update(): void {
    for (const { id, peerUrls } of this.#cluster.latestMembers()) {
      const urls = peerUrls.join(",");
      if (id === this.#ownId || this.#known.get(id) === urls) continue;
      this.#known.set(id, urls);
      this.#transport.setMember(id, peerUrls);
    }
    for (const id of this.#known.keys()) {
      if (!this.#cluster.isRemoved(id)) continue;
      this.#known.delete(id);
      this.#transport.removeMember(id);
    }
  }
}
