// The queries that a restore sends to this machine's member and to its peers.
import { setTimeout as pause } from "node:timers/promises";
import type { ClientOptions } from "../../client/light/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { fetchPage } from "../fetch-page.ts";
import { getPeerTls, localPeerUrls, type PeerState, queryPeer, queryPeerState } from "../peer-queries.ts";
import type { Service } from "../service.ts";

const requestTimeoutMs = 3_000;
const pauseMs = 200;

/** Interval for polling the cluster IDs of the other members. */
const othersEveryMs = 3_000;

interface Waiting {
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

  async untilHealthy({ service, signal, limitMs, onForeignMember }: Waiting) {
    const deadline = performance.now() + limitMs;
    const known = new Set<string>();
    for (let othersMs = performance.now() + othersEveryMs; ; ) {
      if (signal.aborted) return "interrupted";
      const health = await this.#get("/health").catch(() => undefined);
      if (health?.status === 200) return "healthy";
      if (await service.isFailed()) return "failed";
      if (performance.now() > deadline) return "late";
      if (performance.now() > othersMs) {
        for (const name of await this.#findForeignMembers()) {
          if (!known.has(name)) onForeignMember(name);
          known.add(name);
        }
        othersMs = performance.now() + othersEveryMs;
      }
      await pause(pauseMs);
    }
  }

  /** Members at the configured peer addresses that belong to another cluster. */
  async #findForeignMembers(): Promise<string[]> {
    const { initialCluster, name: own } = this.#settings;
    const found = await Promise.all(
      initialCluster.map(async ({ name, peerUrls }) => {
        return { name, clusterId: await this.#clusterAt(peerUrls[0]!.href) };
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

// Checks what the other configured members were restored from, so that all machines get the same data. Members with
// different data never form one cluster.

interface RestoredMember {
  readonly name: string;
  readonly restored: NonNullable<PeerState["restored"]>;
}

/** What another member was restored with. */
interface RestoreParameters {
  readonly revision: number;
  /** 0 if the revision was not raised. */
  readonly raisedTo: number;
  /** Empty if none was given. */
  readonly token: string;
}

/** @param like - a member's name or peer URL @throws {AdminError} if that member has no restored data */
export async function queryRestoreParameters(settings: Settings, like: string): Promise<RestoreParameters> {
  const member = settings.initialCluster.find(({ name }) => name === like);
  if (member === undefined && !like.includes("://")) {
    const names = settings.initialCluster.map(({ name }) => name).join(", ");
    throw invalidArgument(`--like must be one of ${names}, or a peer URL: ${JSON.stringify(like)}`);
  }
  const state = await queryPeerState(getPeerTls(settings), member?.peerUrls[0]?.href ?? like);
  if (typeof state === "string" || state.restored === undefined) {
    const text = state === "silent" ? "does not respond" : "has no restored data";
    throw new AdminError(`${like} ${text}: restore it first`);
  }
  const { name, raisedTo = 0, revision } = state.restored;
  return { revision, raisedTo, token: name };
}

/** Members that this restore would have to form a cluster with, and which have been restored already. */
async function restoredOthers(settings: Settings): Promise<readonly RestoredMember[]> {
  const tls = getPeerTls(settings);
  const states = await Promise.all(
    settings.initialCluster.map(async ({ name, peerUrls }) => ({
      name,
      state: name === settings.name ? "silent" : await queryPeerState(tls, peerUrls[0]!.href),
    })),
  );
  const found = states.flatMap(({ name, state }) =>
    typeof state === "string" || state.restored === undefined ? [] : [{ name, state, restored: state.restored }],
  );
  if (found.length === 0) return [];
  const own = await Promise.all(localPeerUrls(settings).map((peerUrl) => queryPeerState(tls, peerUrl)));
  const ownCluster = own.find((state) => typeof state !== "string")?.clusterId;
  // Skip members of the cluster being replaced: their data is from an earlier restore.
  return found.filter(({ state }) =>
    ownCluster === undefined ? state.leader === "0" : state.clusterId !== ownCluster,
  );
}

/** @throws {AdminError} if another member was restored to different data, as shown by its token */
export async function rejectDifferentData(
  settings: Settings,
  { revision, token }: { readonly revision: number; readonly token: string },
): Promise<void> {
  const other = (await restoredOthers(settings)).find(({ restored }) => restored.token !== token);
  if (other === undefined) return;
  const { name, restored } = other;
  const what =
    restored.revision === revision
      ? `revision ${revision}, but the backups here have different data for it: copy the backups of ${name}`
      : `revision ${restored.revision}, and this would be revision ${revision}`;
  throw new AdminError(
    `${name} has been restored to ${what}. Members with different data cannot form a cluster, so nothing was changed. To restore the same data as ${name}: etcdctl restore --like ${name}`,
  );
}
