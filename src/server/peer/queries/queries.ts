import {
  afterAbout,
  type Clock,
  EtcdError,
  type EtcdErrorKind,
  etcdError,
  etcdErrors,
  formatHexId,
  parseHexId,
  type Timer,
} from "../../../platform/base/index.ts";
import { decodeInParts, etcdserverpb, leasepb, Reader } from "../../../wire/protobuf/index.ts";
import {
  exchange,
  type PeerDialer,
  type PeerResponse,
  peerUrl,
  type QueryDeps,
  type QueryOptions,
  queryAny,
  readResponse,
  type UrlPicker,
} from "../http/client.ts";
import { clusterIdHeader, type PeerIdentity, readHeader, requestHeaders } from "../http/identity.ts";
import {
  hashTimeoutMs,
  probeIntervalMs,
  probeResponseBytesMax,
  promotionTimeoutMs,
  redialIntervalMs,
  versionTimeoutMs,
} from "../limits.ts";
import type { PeerHash, PeerLease, PeerMetrics, PeerProbe, PeerQueries, PeerVersions, ProbeListener } from "../port.ts";
import { decodeInt64s, encodeInt64s, renewalBatchPath } from "./renewal-batch.ts";

type ToMember = Omit<ProberOptions, "metrics" | "activeSinceMs">;

interface MemberQuery extends Partial<QueryOptions> {
  readonly path: string;
  /** Whether 404 is a valid response, because not all versions have the endpoint. */
  readonly isOptional?: boolean;
}

const protobuf = { "Content-Type": "application/protobuf" };
const json = { "Content-Type": "application/json" };

/** Served only by appliance members. */
export const statePath = "/appliance/state";

/** Tag of the only field of a LeaseInternalResponse. */
export const leaseResponseTag = 0x0a;

const noLease: PeerLease = { ttl: -1n, grantedTtl: 0n, keys: [] };

export function createQueries(toMember: ToMember): PeerQueries {
  const query = (id: bigint, options: MemberQuery) => queryMember(toMember, id, options);
  return {
    async version(id) {
      const response = await query(id, { path: "/version", timeoutMs: versionTimeoutMs });
      return readResponse(formatPeerId(id), response, versionsFrom);
    },
    async renewLease(id, leaseId, signal) {
      const { LeaseKeepAliveRequest, LeaseKeepAliveResponse } = etcdserverpb;
      const body = LeaseKeepAliveRequest.encode(LeaseKeepAliveRequest.create({ id: leaseId }));
      const sent = { path: "/leases", method: "POST", headers: protobuf, body, signal, pool: "renewals" } as const;
      return readResponse(formatPeerId(id), await query(id, sent), (response) => {
        const renewed = LeaseKeepAliveResponse.decode(response);
        if (renewed.id !== leaseId) throw new Error("lease: renew id mismatch");
        return renewed.ttl;
      });
    },
    async renewLeases(id, leaseIds, signal) {
      const body = encodeInt64s(leaseIds);
      const sent = { path: renewalBatchPath, method: "POST", body, signal, pool: "renewalBatches" } as const;
      const response = await query(id, { ...sent, isOptional: true });
      if (response.status === 404) return undefined;
      return readResponse(formatPeerId(id), response, (ttls) => {
        if (ttls.length !== body.length) throw new Error(`expected ${leaseIds.length} TTLs`);
        return decodeInt64s(ttls).map((ttl) => (ttl < 0n ? undefined : ttl));
      });
    },
    async leaseTimeToLive(id, { leaseId, keys }, signal) {
      const body = timeToLiveRequest(leaseId, keys);
      const sent = { path: "/leases/internal", method: "POST", headers: protobuf, body, signal } as const;
      try {
        const response = await query(id, sent);
        const pause = (): Promise<void> => toMember.clock.yield();
        return await readResponse(formatPeerId(id), response, (bytes) => leaseFrom(bytes, leaseId, pause));
      } catch (error) {
        if (error instanceof EtcdError && error.kind === "LeaseNotFound") return noLease;
        throw error;
      }
    },
    async promote(id, learnerId, token) {
      await query(id, {
        path: `/members/promote/${learnerId}`,
        method: "POST",
        headers: token === undefined ? {} : { Authorization: token },
        timeoutMs: promotionTimeoutMs,
      });
    },
    async hashKv(id, revision) {
      const body = Buffer.from(JSON.stringify({ revision }));
      const sent = { path: "/members/hashkv", headers: json, body, timeoutMs: hashTimeoutMs };
      return readResponse(formatPeerId(id), await query(id, sent), hashFrom);
    },
    async quota(id) {
      return readResponse(formatPeerId(id), await query(id, { path: statePath }), (body) => {
        const state: unknown = JSON.parse(body.toString());
        const quota = readField(state, "quota");
        if (quota === undefined || readField(state, "member") !== formatHexId(id)) return undefined;
        return { hasRoom: readField(quota, "hasRoom") === true, ownsAlarm: readField(quota, "ownsAlarm") === true };
      });
    },
  };
}

function formatPeerId(id: bigint): string {
  return `member ${formatHexId(id)}`;
}

/** @throws {EtcdError} if the response has the text of a known etcd error */
async function queryMember(
  { own, urlsOf, ...deps }: ToMember,
  id: bigint,
  options: MemberQuery,
): Promise<PeerResponse> {
  const urls = urlsOf(id)?.pickedFirst ?? [];
  const headers = { ...requestHeaders(own), ...options.headers };
  const name = formatPeerId(id);
  const response = await queryAny(deps, urls, { ...options, headers, name });
  if (response.status === 200 || (response.status === 404 && options.isOptional)) return response;
  const text = response.body.toString("utf8").trim();
  throw (
    errorFromText(text) ??
    new Error(`${name} responded to ${options.path} with ${response.status}: ${text.slice(0, 256)}`)
  );
}

function timeToLiveRequest(id: bigint, keys: boolean): Buffer {
  const { LeaseInternalRequest } = leasepb;
  const leaseTimeToLiveRequest = etcdserverpb.LeaseTimeToLiveRequest.create({ id, keys });
  return LeaseInternalRequest.encode(LeaseInternalRequest.create({ leaseTimeToLiveRequest }));
}

async function leaseFrom(body: Buffer, leaseId: bigint, pause: () => Promise<void>): Promise<PeerLease> {
  const { LeaseInternalResponse } = leasepb;
  const reader = new Reader(body);
  const isLease = body.length > 0 && reader.tag(LeaseInternalResponse.name) === leaseResponseTag;
  const encoded = isLease ? reader.bytes(LeaseInternalResponse.name) : body;
  const found = { id: 0n, ttl: 0n, grantedTtl: 0n };
  const keys: string[] = [];
  await decodeInParts(etcdserverpb.LeaseTimeToLiveResponse, encoded, {
    take(part) {
      found.id ||= part.id;
      found.ttl ||= part.ttl;
      found.grantedTtl ||= part.grantedTtl;
      for (const key of part.keys) keys.push(key.toString("latin1"));
    },
    pause,
  });
  if (found.id !== leaseId) throw new Error("lease: TTL id mismatch");
  return { ttl: found.ttl, grantedTtl: found.grantedTtl, keys };
}

/** Parses a hash response. An absent field counts as 0, because Go omits zero values. */
function hashFrom(body: Buffer): PeerHash {
  const parsed: unknown = JSON.parse(body.toString());
  return {
    hash: numberIn(parsed, "hash"),
    compactRevision: numberIn(parsed, "compact_revision"),
    revision: numberIn(readField(parsed, "header"), "revision"),
  };
}

function readField(value: unknown, name: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
}

function numberIn(value: unknown, name: string): number {
  const found = readField(value, name) ?? 0;
  if (typeof found === "number" && Number.isSafeInteger(found)) return found;
  throw new Error(`Cannot read ${name} in a member's response; expected an integer`);
}

interface ProberOptions {
  readonly own: PeerIdentity;
  readonly clock: Clock;
  readonly dial: PeerDialer;
  readonly urlsOf: (id: bigint) => UrlPicker | undefined;
  readonly metrics: PeerMetrics;
  readonly activeSinceMs: (id: bigint) => number | undefined;
  readonly probes?: ProbeListener | undefined;
}

/** Traits end up in commands for the operator, so only plain words are accepted. @throws {SyntaxError} */
function parseProbe(body: Buffer, wall: { readonly sentMs: number; readonly receivedMs: number }): PeerProbe {
  const parsed: unknown = JSON.parse(body.toString());
  const theirsMs = Date.parse(String(readField(parsed, "Now")));
  const traits = Object.entries(readField(parsed, "traits") ?? {}).filter(
    (entry): entry is [string, string] => typeof entry[1] === "string" && /^[\w.+-]{1,40}$/.test(entry[1]),
  );
  const nearestMs = Math.min(Math.max(theirsMs, wall.sentMs), wall.receivedMs);
  return { aheadMs: theirsMs - nearestMs || 0, traits: Object.fromEntries(traits) };
}

/** Measures how long members take to respond, and tries their peer URLs. Only monitoring depends on it. */
export class Prober {
  readonly #options: ProberOptions;
  readonly #timers = new Map<bigint, Timer>();
  readonly #redials = new Map<bigint, { readonly link: string; readonly atMs: number; readonly hasFailed: boolean }>();

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  add(id: bigint): void {
    this.#timers.set(
      id,
      afterAbout(this.#options.clock, probeIntervalMs, () => {
        void Promise.all([this.#probe(id), this.#redial(id)]).finally(() => {
          if (this.#timers.has(id)) this.add(id);
        });
      }),
    );
  }

  remove(id: bigint): void {
    this.#timers.get(id)?.cancel();
    this.#timers.delete(id);
    this.#redials.delete(id);
  }

  stop(): void {
    for (const id of this.#timers.keys()) this.remove(id);
  }

  #request(url: string, pool: "queries" | "none") {
    const options = {
      headers: requestHeaders(this.#options.own),
      timeoutMs: probeIntervalMs,
      responseBytesMax: probeResponseBytesMax,
      pool,
    };
    return exchange(this.#options, peerUrl(url, "/raft/probing"), { method: "GET", ...options });
  }

  /** Open streams outlive a change of URLs, certificates or firewall rules, but a restart needs new connections. */
  async #redial(id: bigint): Promise<void> {
    const { clock, urlsOf, activeSinceMs, probes } = this.#options;
    if (probes === undefined || activeSinceMs(id) === undefined) return probes?.redialed(id, false);
    const describeLink = () => `${activeSinceMs(id)} ${urlsOf(id)?.all}`;
    const [link, atMs, last] = [describeLink(), clock.monotonicMs(), this.#redials.get(id)];
    if (last?.link === link && !last.hasFailed && atMs - last.atMs < redialIntervalMs) return;
    const leadsToMember = async (url: string): Promise<boolean> => {
      const { status, body } = await this.#request(url, "none");
      // Upstream etcd does not identify itself.
      const member = readField(JSON.parse(body.toString()), "member");
      return status === 200 && (member === undefined || member === formatHexId(id));
    };
    const results = await Promise.all((urlsOf(id)?.all ?? []).map((url) => leadsToMember(url).catch(() => false)));
    if (link !== describeLink()) return;
    const hasFailed = results.includes(false);
    this.#redials.set(id, { link, atMs, hasFailed });
    probes.redialed(id, hasFailed && last?.link === link && last.hasFailed);
  }

  async #probe(id: bigint): Promise<void> {
    const { clock, urlsOf, metrics, probes } = this.#options;
    const url = urlsOf(id)?.pick();
    if (url === undefined) return;
    const startMs = clock.monotonicMs();
    const sentMs = clock.wallMs();
    try {
      const { status, body } = await this.#request(url, "queries");
      if (status !== 200) return;
      metrics.roundTrip(formatHexId(id), (clock.monotonicMs() - startMs) / 1000);
      probes?.probed(id, parseProbe(body, { sentMs, receivedMs: clock.wallMs() }));
    } catch {
      // A failed probe is ignored, because reachability is derived from the streams.
    }
  }
}

/** Errors between etcd's members, whose texts sometimes differ from those for clients. */
export const queryTexts = {
  memberNotFound: "membership: ID not found",
  memberNotLearner: "membership: can only promote a learner member",
  learnerNotReady: etcdErrors.LearnerNotReady.message,
  timeout: etcdErrors.Timeout.message,
  compacted: "mvcc: required revision has been compacted",
  futureRevision: "mvcc: required revision is a future revision",
  leaseNotFound: "lease not found",
  notPrimary: etcdErrors.NotPrimaryLessor.message,
  leaseTimeout: "waiting for node to catch up its applied index has timed out",
} as const;

const kinds: readonly (readonly [string, EtcdErrorKind])[] = [
  [queryTexts.memberNotFound, "MemberNotFound"],
  [queryTexts.memberNotLearner, "MemberNotLearner"],
  [queryTexts.compacted, "Compacted"],
  [queryTexts.futureRevision, "FutureRev"],
  [queryTexts.leaseNotFound, "LeaseNotFound"],
  [queryTexts.leaseTimeout, "Timeout"],
  ...Object.entries(etcdErrors).map(([kind, { message }]) => [message, kind as EtcdErrorKind] as const),
];

/** The client error for another member's response; undefined if it is unknown. */
function errorFromText(text: string): EtcdError | undefined {
  const known = kinds.find(([message]) => text === message);
  return known === undefined ? undefined : etcdError(known[1]);
}

// Queries made before a member joins a cluster. They are addressed by URL, not by member ID.

interface FetchOptions extends QueryDeps {
  /** @default 2 s */
  readonly timeoutMs?: number;
}

interface FetchedMembers {
  readonly clusterId: bigint;
  /** A list of members as JSON, which is not parsed here. */
  readonly membersJson: string;
}

/** `GET /members` at a peer URL. Rejects with an Error that names the URL. */
export async function fetchMembers(url: string, options: FetchOptions): Promise<FetchedMembers> {
  const response = await fetchOk(url, "/members", options);
  const clusterId = parseHexId(readHeader(response.headers, clusterIdHeader));
  if (clusterId === undefined) throw new Error(`${url}/members returned no cluster ID`);
  return { clusterId, membersJson: response.body.toString() };
}

/** `GET /version` at a peer URL. Rejects with an Error that names the URL. */
export async function fetchVersion(url: string, options: FetchOptions): Promise<PeerVersions> {
  return readResponse(url, await fetchOk(url, "/version", options), versionsFrom);
}

async function fetchOk(url: string, path: string, options: FetchOptions) {
  const { timeoutMs = versionTimeoutMs, ...deps } = options;
  const response = await queryAny(deps, [url], { path, name: url, timeoutMs });
  if (response.status === 200) return response;
  throw new Error(`${url}${path} responded with ${response.status}`);
}

/** @throws {Error} If the bytes are not a response of `/version`. */
function versionsFrom(body: Buffer): PeerVersions {
  const parsed: unknown = JSON.parse(body.toString());
  if (typeof parsed === "object" && parsed !== null) {
    const server: unknown = Reflect.get(parsed, "etcdserver");
    const cluster: unknown = Reflect.get(parsed, "etcdcluster");
    if (typeof server === "string" && typeof cluster === "string") {
      const appliance: unknown = Reflect.get(parsed, "appliance");
      const isFlexible = typeof appliance === "string";
      return { server: isFlexible ? appliance : server, cluster, isFlexible };
    }
  }
  throw new Error("the response contains no versions");
}
