import type { ClusterMember } from "../../../src/platform/base/index.ts";
import type { Change } from "./command.ts";
import type { Host } from "./host.ts";
import type { Observer } from "./operator.ts";
import type { Site } from "./site.ts";

/** Judges each effect of a command when it happens. */
export class Safety implements Observer {
  /** The changes that the cluster has accepted, and the restarts. */
  effects = 0;
  readonly #site: Site;
  readonly #clusterId: bigint;
  #stepBeganMs = 0;
  #isOutageAnnounced = false;

  constructor(site: Site, clusterId: bigint) {
    this.#site = site;
    this.#clusterId = clusterId;
  }

  printed(line: string): void {
    if (/^ {2}1\. /.test(line)) this.#isOutageAnnounced = false;
    if (/^Note: .*writes are blocked|as the only member/.test(line)) this.#isOutageAnnounced = true;
    if (line.startsWith("[")) this.#stepBeganMs = this.#site.loop.nowMs;
  }

  stops(host: Host): void {
    this.effects++;
    const voters = this.#listVoters();
    if (!host.isServing || !voters.some(({ id }) => id === host.memberId) || this.#isOutageAnnounced) return;
    this.#checkQuorum(voters, { what: `the restart of ${host.name}`, without: host });
  }

  sends({ method, request, server }: Change): () => void {
    const site = this.#site;
    const isForeign = (server?.member?.clusterId ?? this.#clusterId) !== this.#clusterId;
    site.check(!isForeign, "changes go only to the command's cluster", `${server?.name} gets ${method}`);
    const before = this.#listVoters();
    const wasUp = before.some(({ id }) => id === request.id && site.find(id)?.isServing);
    return () => {
      this.effects++;
      if (method === "MemberRemove" && wasUp) {
        this.#checkQuorum(
          before.filter(({ id }) => id !== request.id),
          { what: method },
        );
      } else if (method === "MemberAdd" || method === "MemberPromote") {
        const voters = this.#listVoters();
        if (voters.length > before.length) this.#checkQuorum(voters, { what: method });
      }
    };
  }

  /** According to the member that has applied most. Survivors of a recovery have an older term. */
  #listVoters(): ClusterMember[] {
    const [newest] = this.#site.hosts
      .filter(({ member }) => member?.clusterId === this.#clusterId)
      .map((host) => ({ host, raft: host.member!.raft }))
      .sort((a, b) => b.raft.lastTerm - a.raft.lastTerm || b.raft.appliedIndex - a.raft.appliedIndex);
    return newest?.host.members.filter(({ isLearner }) => !isLearner) ?? [];
  }

  /** A step cannot know of a member that crashes after it has begun. */
  #checkQuorum(voters: readonly ClusterMember[], { what, without }: { what: string; without?: Host }): void {
    const site = this.#site;
    const up = voters
      .map(({ id }) => site.find(id))
      .filter((host) => host && host !== without && (host.member || host.crashedAtMs > this.#stepBeganMs));
    const detail = `${what} leaves ${up.length} of ${voters.length} voters`;
    site.check(2 * up.length > voters.length, "no step costs a quorum unless the plan says so", detail);
  }
}
