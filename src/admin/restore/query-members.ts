// The queries that a restore sends to this machine's member and to its peers.
import type { ClientOptions } from "../../client/light/index.ts";
import type { ListedMember } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { AuthState, RestoredPoint } from "../../store/datadir/index.ts";
import { mayQueryAuth, queryAuth } from "../backup/auth-state.ts";
import { withEndpoint } from "../connection.ts";
import { fetchPage } from "../fetch-page.ts";
import { getPeerTls, localPeerUrls, type PeerState, queryPeer, queryPeerState } from "../peer-queries.ts";
import type { Service } from "../service.ts";
import { system } from "../system.ts";

const requestTimeoutMs = 3_000;
const pauseMs = 200;

/** This machine may be unable to reach its own peer port, and the operator still needs the next step. */
const listenMsMax = 30_000;

/** Interval for polling the cluster IDs of the other members. */
const othersEveryMs = 3_000;

type WaitResult = "healthy" | "other-data" | "failed" | "late" | "interrupted";

interface Waiting {
  readonly restored: RestoredPoint;
  /** The members of the restored cluster. */
  readonly members: readonly ListedMember[];
  /** Called once for each member that runs with different data. */
  onForeignMember(name: string): void;
  readonly service: Pick<Service, "isFailed">;
  readonly signal: AbortSignal;
  readonly limitMs: number;
}

export class LocalMember {
  readonly #options: ClientOptions;
  readonly #settings: Settings;

  constructor(options: ClientOptions, settings: Settings) {
    this.#options = options;
    this.#settings = settings;
  }

  /** Undefined if the member does not respond. */
  async revision(): Promise<number | undefined> {
    try {
      const { text } = await this.#get("/metrics");
      const found = /^etcd_debugging_mvcc_current_revision (\S+)$/m.exec(text);
      return found === null ? undefined : Number(found[1]);
    } catch {
      return undefined;
    }
  }

  /** Queries this member, or else those at `otherUrls`. Undefined if none responds, as without a quorum. */
  async auth(otherUrls: readonly string[]): Promise<AuthState | undefined> {
    const states = [this.#options.endpoints[0]!, ...otherUrls].map(async (endpoint) => {
      const clientOptions = { ...this.#options, endpoints: [endpoint], attemptsMax: 1, onFailedAttempt: () => {} };
      if (!(await mayQueryAuth(clientOptions))) return undefined;
      const options = { timeoutMs: requestTimeoutMs };
      return withEndpoint({ clientOptions, options }, endpoint, (caller) => queryAuth(caller, options));
    });
    const found = await Promise.all(states.map((state) => state.catch(() => undefined)));
    return found.find((state) => state !== undefined);
  }

  /** Waits for the peer port, at which `restore --like` finds the member. Returns early if the service fails. */
  async untilListening({ service, signal, limitMs }: Pick<Waiting, "service" | "signal" | "limitMs">): Promise<void> {
    const deadline = system().monotonicMs() + Math.min(limitMs, listenMsMax);
    while (!signal.aborted && system().monotonicMs() < deadline && !(await service.isFailed())) {
      const clusterIds = await Promise.all(localPeerUrls(this.#settings).map((url) => this.#clusterAt(url)));
      if (clusterIds.some((id) => id !== undefined)) return;
      await system().sleep(pauseMs);
    }
  }

  /** Waits until the member is healthy, and has shown whether it runs with the restored data. */
  async untilHealthy({ members, restored, service, signal, limitMs, onForeignMember }: Waiting): Promise<WaitResult> {
    const deadline = system().monotonicMs() + limitMs;
    const known = new Set<string>();
    for (let othersMs = system().monotonicMs() + othersEveryMs; ;) {
      if (signal.aborted) return "interrupted";
      const health = await this.#get("/health").catch(() => undefined);
      const isRestored = health?.status === 200 ? await this.#runsWith(restored) : undefined;
      if (isRestored !== undefined) return isRestored ? "healthy" : "other-data";
      if (await service.isFailed()) return "failed";
      if (system().monotonicMs() > deadline) return "late";
      if (system().monotonicMs() > othersMs) {
        for (const name of await this.#findForeignMembers(members)) {
          if (!known.has(name)) onForeignMember(name);
          known.add(name);
        }
        othersMs = system().monotonicMs() + othersEveryMs;
      }
      await system().sleep(pauseMs);
    }
  }

  /** Undefined if the member does not respond. Without its peer port, the revision is the only evidence. */
  async #runsWith({ revision, raisedTo = revision, token }: RestoredPoint): Promise<boolean | undefined> {
    const tls = getPeerTls(this.#settings);
    const states = await Promise.all(localPeerUrls(this.#settings).map((url) => queryPeerState(tls, url)));
    const state = states.find((one) => typeof one !== "string");
    const current = await this.revision();
    if (current === undefined) return undefined;
    return current >= raisedTo && (state === undefined || state.restored?.token === token);
  }

  /** Members at these peer addresses that belong to another cluster. */
  async #findForeignMembers(members: readonly ListedMember[]): Promise<string[]> {
    const { name: own } = this.#settings;
    const found = await Promise.all(
      members.map(async ({ name, peerUrls }) => {
        return { name, clusterId: await this.#clusterAt(peerUrls[0]!) };
      }),
    );
    const ownId = found.find(({ name }) => name === own)?.clusterId;
    return found
      .filter(({ clusterId }) => ownId !== undefined && (clusterId ?? ownId) !== ownId)
      .map(({ name }) => name);
  }

  /** Undefined if there is no response. */
  async #clusterAt(peerUrl: string): Promise<string | undefined> {
    const response = queryPeer(getPeerTls(this.#settings), peerUrl, "/members");
    return (await response.catch(() => undefined))?.clusterId;
  }

  #get(path: string) {
    return fetchPage(this.#options, { path, timeoutMs: requestTimeoutMs });
  }
}

// Checks what the other members were restored from, so that all machines get the same data. Members with different data
// never form one cluster.

export interface RestoredOther {
  readonly name: string;
  readonly restored: NonNullable<PeerState["restored"]>;
}

/**
 * Members that this restore would have to form a cluster with, and which have been restored already.
 * @param replacedIds - members of the cluster being replaced, whose data is from an earlier restore
 */
export async function findRestoredOthers(
  settings: Settings,
  { members, replacedIds }: { readonly members: readonly ListedMember[]; readonly replacedIds: readonly string[] },
): Promise<readonly RestoredOther[]> {
  const tls = getPeerTls(settings);
  const others = members.filter(({ name }) => name !== settings.name);
  const states = await Promise.all(
    others.map(async ({ name, peerUrls }) => ({ name, state: await queryPeerState(tls, peerUrls[0]!) })),
  );
  const found = states.flatMap(({ name, state }) =>
    typeof state === "string" || state.restored === undefined || replacedIds.includes(state.member)
      ? []
      : [{ name, state, restored: state.restored }],
  );
  if (found.length === 0) return [];
  const own = await Promise.all(localPeerUrls(settings).map((peerUrl) => queryPeerState(tls, peerUrl)));
  const ownCluster = own.find((state) => typeof state !== "string")?.clusterId;
  return found.filter(({ state }) =>
    ownCluster === undefined ? state.leader === "0" : state.clusterId !== ownCluster,
  );
}
