// Keeps track of where the members are, so that `etcdctl console` outlives the endpoints of its command line.
//
// Those endpoints are preferred, as they may lead through a tunnel. An advertised URL may then be unreachable, or even
// lead to another cluster, so it is probed without credentials before it is used.
import type { ClusterDeps } from "./cluster-deps.ts";
import { isPlainLocal } from "./endpoint-protection.ts";
import { type ListedMember, type Probe, probeServer } from "./probe-server.ts";

interface Roster {
  readonly clusterId: bigint;
  readonly members: readonly ListedMember[];
}

export interface Survey {
  readonly clusterId: bigint | undefined;
  /** Undefined unless an appliance has responded. */
  readonly isAuthEnabled: boolean | undefined;
  /** The response of each voter, if any. Without any, the given endpoints stand in. */
  readonly voters: readonly (Probe | undefined)[];
  /** The advertised URLs that lead to something other than their member. */
  readonly foreignUrls: ReadonlySet<string>;
}

export class MemberLocator {
  readonly #deps: ClusterDeps;
  #roster: Roster | undefined;
  /** The advertised URLs at which their members have responded. */
  #followed: readonly string[] = [];
  #running: Promise<Survey> | undefined;

  constructor(deps: ClusterDeps) {
    this.#deps = deps;
  }

  /** Accepts a member list that needed a login. */
  remember(roster: Roster): void {
    if (roster.clusterId !== this.#roster?.clusterId) this.#followed = [];
    const listUrls = (known: Roster | undefined) => new Set(known?.members.flatMap(({ clientUrls }) => clientUrls));
    this.#deps.gateway.forget(listUrls(this.#roster).difference(listUrls(roster)));
    this.#roster = roster;
  }

  /** Undefined unless an appliance responds. It does not wait for the other members, as a page is waiting for it. */
  isAuthEnabled(): Promise<boolean | undefined> {
    const { clientOptions } = this.#deps.connect;
    const probes = [...clientOptions.endpoints, ...this.#followed].map(async (url, at) => {
      const probe = await probeServer(url, clientOptions);
      if (probe.kind === "silent") throw new Error("no response");
      if (probe.kind !== "member") return undefined;
      if (at < clientOptions.endpoints.length || probe.clusterId === this.#roster?.clusterId)
        return probe.isAuthEnabled;
      throw new Error("another cluster");
    });
    return Promise.any(probes).catch(() => undefined);
  }

  /** Probes all members, and lets the gateway follow them. Concurrent callers share one survey. */
  survey(): Promise<Survey> {
    this.#running ??= this.#survey().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #survey(): Promise<Survey> {
    const { clientOptions } = this.#deps.connect;
    const probes = new Map<string, Promise<Probe>>();
    const probeAll = (urls: readonly string[]): Promise<Probe[]> =>
      Promise.all(urls.map((url) => probes.getOrInsertComputed(url, () => probeServer(url, clientOptions))));
    const [given, followed] = await Promise.all([probeAll(clientOptions.endpoints), probeAll(this.#followed)]);
    const ofCluster = followed.filter((one) => one.kind === "member" && one.clusterId === this.#roster?.clusterId);
    const witnesses = [...given, ...ofCluster].filter((one) => one.kind === "member");
    const witness = witnesses.find(({ members }) => members !== undefined);
    if (witness !== undefined) this.remember({ clusterId: witness.clusterId, members: witness.members! });
    const { clusterId, members = [] } = this.#roster ?? {};
    const located = await Promise.all(
      members.map(async ({ id, clientUrls, isLearner }) => {
        const isAt = (one: Probe): boolean =>
          one.kind === "member" && one.clusterId === clusterId && one.memberId === id;
        const direct = given.find(isAt);
        const advertised = direct === undefined ? await probeAll(clientUrls) : [];
        const own = advertised.filter((one) => isAt(one) || one.kind === "withheld");
        const foreign = advertised.filter((one) => !own.includes(one) && one.kind !== "silent");
        return { isLearner, probe: direct ?? own[0], own, foreign };
      }),
    );
    const foreignUrls = new Set(located.flatMap(({ foreign }) => foreign.map(({ url }) => url)));
    // Beside a gRPC proxy, the members could show other keys under the same names.
    const isAtMembers = given.some(isMember) && !given.some(({ kind }) => kind === "other");
    const confirmed = located
      .flatMap(({ own }) => own)
      .filter(({ kind, url }) => kind === "member" || !isPlainLocal(url, clientOptions))
      .map(({ url }) => url);
    const mayAdd = isAtMembers || this.#followed.length > 0;
    this.#followed = members
      .flatMap(({ clientUrls }) => clientUrls)
      .filter((url) => (mayAdd && confirmed.includes(url)) || (this.#followed.includes(url) && !foreignUrls.has(url)));
    this.#deps.gateway.follow(this.#followed);
    const voters = located.filter(({ isLearner }) => !isLearner).map(({ probe }) => probe);
    return {
      clusterId,
      isAuthEnabled: witnesses[0]?.isAuthEnabled,
      voters: voters.some((probe) => probe !== undefined) ? voters : given,
      foreignUrls,
    };
  }
}

function isMember({ kind }: Probe): boolean {
  return kind === "member" || kind === "withheld";
}
