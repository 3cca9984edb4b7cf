// What a restore asks the members. This machine's member is asked with its own certificate, unless another one is
// given.
import { setTimeout as pause } from "node:timers/promises";
import { clientOptions } from "../../bin/etcdctl/connection.ts";
import type { ClientOptions } from "../../client/light/index.ts";
import { badArguments, CliError, type CliInvocation, exitCodes } from "../../platform/cli/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { fetchPage } from "../fetch-page.ts";
import { ownPeerUrls, type PeerState, peerTlsOf, queryPeer, stateAt } from "../peer-queries.ts";
import type { Service } from "../service.ts";

const askTimeoutMs = 3_000;
const pauseMs = 200;

/** Interval for polling the cluster IDs of the other members. */
const othersEveryMs = 3_000;

interface Waiting {
  /** Called once for each member that runs with other data. */
  onStranger(name: string): void;
  readonly service: Pick<Service, "isFailed">;
  readonly signal: AbortSignal;
  readonly limitMs: number;
}

export class MemberAddress {
  readonly #options: ClientOptions;
  readonly #settings: Settings;

  private constructor(options: ClientOptions, settings: Settings) {
    this.#options = options;
    this.#settings = settings;
  }

  static async of(invocation: CliInvocation, settings: Settings): Promise<MemberAddress> {
    const { flags } = invocation;
    const urls = [...settings.advertiseClientUrls, ...settings.listenClientUrls];
    const isNamed = ["cacert", "cert", "key"].some((name) => flags.isGiven(name));
    if (!isNamed && settings.certFile !== "" && settings.trustedCaFile !== "") {
      flags.set("cacert", settings.trustedCaFile);
      flags.set("cert", settings.certFile);
      flags.set("key", settings.keyFile);
    }
    const endpoints = flags.isGiven("endpoints") ? flags.list("endpoints") : [urls[0]!.href];
    return new MemberAddress(await clientOptions(invocation, endpoints), settings);
  }

  /** Undefined if the member does not respond. */
  async revision(): Promise<number | undefined> {
    try {
      const { text } = await this.#ask("/metrics");
      const found = /^etcd_debugging_mvcc_current_revision (\S+)$/m.exec(text);
      return found === null ? undefined : Number(found[1]);
    } catch {
      return undefined;
    }
  }

  async untilHealthy({ service, signal, limitMs, onStranger }: Waiting) {
    const deadline = performance.now() + limitMs;
    const known = new Set<string>();
    for (let othersMs = performance.now() + othersEveryMs; ; ) {
      if (signal.aborted) return "interrupted";
      const health = await this.#ask("/health").catch(() => undefined);
      if (health?.status === 200) return "healthy";
      if (await service.isFailed()) return "failed";
      if (performance.now() > deadline) return "late";
      if (performance.now() > othersMs) {
        for (const name of await this.#strangers()) {
          if (!known.has(name)) onStranger(name);
          known.add(name);
        }
        othersMs = performance.now() + othersEveryMs;
      }
      await pause(pauseMs);
    }
  }

  /** Members at the configured peer addresses that belong to another cluster. */
  async #strangers(): Promise<string[]> {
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
    const asked = queryPeer(peerTlsOf(this.#settings), peerUrl, "/members");
    return (await asked.catch(() => undefined))?.clusterId;
  }

  #ask(path: string) {
    return fetchPage(this.#options, { path, timeoutMs: askTimeoutMs });
  }
}

// Checks what the other configured members were restored from, so that all machines get the same data. Members with
// different data never form one cluster.

interface RestoredMember {
  readonly name: string;
  readonly restored: NonNullable<PeerState["restored"]>;
}

/** Copies the restore parameters of the member in `--like`. @throws {CliError} if that member has no restored data */
export async function restoreLike({ args, flags }: CliInvocation, settings: Settings): Promise<void> {
  const like = flags.text("like");
  const member = settings.initialCluster.find(({ name }) => name === like);
  if (member === undefined && !like.includes("://")) {
    const names = settings.initialCluster.map(({ name }) => name).join(", ");
    throw badArguments(`--like must be one of ${names}, or a peer URL: ${JSON.stringify(like)}`);
  }
  const state = await stateAt(peerTlsOf(settings), member?.peerUrls[0]?.href ?? like);
  if (typeof state === "string" || state.restored === undefined) {
    const text = state === "silent" ? "does not answer" : "has no restored data";
    throw new CliError(exitCodes.error, `${like} ${text}: restore it first`);
  }
  const { name, raisedTo = 0, revision } = state.restored;
  if (args.length === 0) flags.set("revision", String(revision));
  flags.set("raise-to", String(raisedTo));
  if (name !== "") flags.set("token", name);
}

/** Members that this restore would have to form a cluster with, and which have been restored already. */
async function restoredOthers(settings: Settings): Promise<readonly RestoredMember[]> {
  const tls = peerTlsOf(settings);
  const states = await Promise.all(
    settings.initialCluster.map(async ({ name, peerUrls }) => ({
      name,
      state: name === settings.name ? "silent" : await stateAt(tls, peerUrls[0]!.href),
    })),
  );
  const found = states.flatMap(({ name, state }) =>
    typeof state === "string" || state.restored === undefined ? [] : [{ name, state, restored: state.restored }],
  );
  if (found.length === 0) return [];
  const own = await Promise.all(ownPeerUrls(settings).map((peerUrl) => stateAt(tls, peerUrl)));
  const ownCluster = own.find((state) => typeof state !== "string")?.clusterId;
  // Skip members of the cluster being replaced: their data is from an earlier restore.
  return found.filter(({ state }) =>
    ownCluster === undefined ? state.leader === "0" : state.clusterId !== ownCluster,
  );
}

/** @throws {CliError} if another member was restored to different data, as shown by its token */
export async function rejectOtherData(
  settings: Settings,
  { revision, token }: { readonly revision: number; readonly token: string },
): Promise<void> {
  const other = (await restoredOthers(settings)).find(({ restored }) => restored.token !== token);
  if (other === undefined) return;
  const { name, restored } = other;
  const what =
    restored.revision === revision
      ? `revision ${revision}, but the backups here have other data for it: copy those of ${name}`
      : `revision ${restored.revision}, and this would be revision ${revision}`;
  throw new CliError(
    exitCodes.error,
    `${name} has been restored to ${what}. Members with different data form no cluster, so nothing was changed. The same restore as on ${name}: etcdctl restore --like ${name}`,
  );
}
