import { type Clock, EtcdError, formatHexId, type Logger, sleep } from "../../../platform/base/index.ts";
import type { PublishedChange } from "../../../store/membership/index.ts";
import type { MemberIdentity } from "../options/member-deps.ts";
import type { Cluster, ClusterEvent } from "./cluster.ts";
import { type ChangeProposer, proposeChange } from "./propose-change.ts";

/** The attributes that a member publishes. */
interface Publication {
  readonly name: string;
  readonly clientUrls: readonly string[];
}

interface PublisherDeps {
  readonly cluster: Pick<Cluster, "version" | "member" | "onChange">;
  readonly identity: MemberIdentity;
  readonly proposer: ChangeProposer;
  /** Resolves when this member has applied what the cluster has committed. @throws {EtcdError} */
  catchUp(): Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Pause before a failed publication is retried. */
const retryMs = 500;
/** How long to wait for the first leader of a new cluster to set its version. */
const versionWaitMs = 5_000;

/** Publishes this member's name and client URLs, after each start. */
export class Publisher {
  readonly #deps: PublisherDeps;
  readonly #publication: Publication;
  readonly #change: PublishedChange;
  /**
   * Set when a received snapshot already contains these attributes. The proposed entry may then never be applied here,
   * so the publisher stops waiting for it.
   */
  #isShown = false;

  constructor(deps: PublisherDeps, publication: Publication) {
    this.#deps = deps;
    this.#publication = publication;
    const { memberId: id } = deps.identity;
    this.#change = { kind: "attributes", id, attributes: publication };
  }

  /** Resolves when the cluster has this member's attributes. */
  async publish(): Promise<void> {
    const { identity, logger } = this.#deps;
    const isShown = (change: ClusterEvent) => change === "replaced" && this.#isPublished();
    const shown = this.#untilChange(isShown).then(() => {
      this.#isShown = true;
    });
    await Promise.race([this.#proposeUntilAccepted(), shown]);
    const { name, clientUrls } = this.#publication;
    logger.info("published local member to cluster through raft", {
      "local-member-id": formatHexId(identity.memberId),
      "local-member-attributes": `{Name:${name} ClientURLs:[${clientUrls.join(" ")}]}`,
      "cluster-id": formatHexId(identity.clusterId),
    });
  }

  /** Catches up before it proposes, because the encoding of the entry depends on the current cluster version. */
  async #propose(): Promise<void> {
    const { cluster, proposer, catchUp } = this.#deps;
    await catchUp();
    if (cluster.version === undefined) {
      await this.#untilChange(() => cluster.version !== undefined, versionWaitMs);
    }
    if (!this.#isShown) await proposeChange(proposer, this.#change, cluster.version);
  }

  /** Retries until the member stops, because the member is not ready for clients before it is published. */
  async #proposeUntilAccepted(): Promise<void> {
    const { clock, logger } = this.#deps;
    while (!this.#isShown) {
      try {
        await this.#propose();
        return;
      } catch (error) {
        if (!(error instanceof EtcdError) || error.kind === "Stopped") throw error;
        if (this.#isShown) return;
        logger.warn("failed to publish, trying again", { error: error.message });
        await sleep(clock, retryMs);
      }
    }
  }

  /** Resolves when a change of the cluster has made the condition true, or after the time limit. */
  async #untilChange(condition: (change: ClusterEvent) => boolean, withinMs?: number): Promise<void> {
    const { cluster, clock } = this.#deps;
    const { promise, resolve } = Promise.withResolvers<void>();
    const stopListening = cluster.onChange((change) => {
      if (condition(change)) resolve();
    });
    const timer = withinMs === undefined ? undefined : clock.after(withinMs, () => resolve());
    await promise;
    timer?.cancel();
    stopListening();
  }

  #isPublished(): boolean {
    const { name, clientUrls } = this.#publication;
    const own = this.#deps.cluster.member(this.#deps.identity.memberId);
    return own?.name === name && own.clientUrls.join() === clientUrls.join();
  }
}
