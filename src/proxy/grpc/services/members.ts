// The proxies in front of a cluster. Their clients see them as the members.

import type { Namespace } from "../../../client/namespace/index.ts";
import { type Clock, errorMessage, type Logger, type Timer } from "../../../platform/base/index.ts";
import { type ServerMethod, unary } from "../../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { proxyLimits } from "../limits.ts";
import type { Forward } from "./forwarding.ts";

const { Range, Put } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseKeepAlive, LeaseRevoke } = services["etcdserverpb.Lease"];
const { MemberList } = services["etcdserverpb.Cluster"];
const { Member, MemberListResponse, RangeRequest, PutRequest } = etcdserverpb;
const { LeaseGrantRequest, LeaseKeepAliveRequest, LeaseRevokeRequest } = etcdserverpb;

export interface ProxyGroup {
  /** The address at which clients reach this proxy. If it is empty, MemberList returns the cluster's members. */
  readonly advertised: string;
  /** The key prefix under which the proxies of a group register. It is empty if this proxy is not in a group. */
  readonly prefix: string;
  readonly ttlSeconds: number;
  /** This machine's name. */
  readonly host: string;
}

interface MemberDeps {
  readonly cluster: Cluster;
  readonly namespace: Namespace;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Responds with the registered proxies, or else with this one. */
export function memberListMethod(
  group: ProxyGroup,
  { forward, ...deps }: MemberDeps & { readonly forward: Forward },
): ServerMethod {
  const { path, request, response } = MemberList;
  if (group.advertised === "") {
    return unary(MemberList, async (message, call) =>
      response.decode(await forward(path, request.encode(message), call)),
    );
  }
  return unary(MemberList, async () => {
    const registered = group.prefix === "" ? [] : await registeredMembers(group, deps);
    const own = createMember(group.host, group.advertised);
    return MemberListResponse.create({ members: registered.length > 0 ? registered : [own] });
  });
}

function createMember(name: string, address: string): etcdserverpb.Member {
  return Member.create({ name, clientUrls: [address] });
}

async function registeredMembers(
  { prefix }: ProxyGroup,
  { cluster, namespace, logger }: MemberDeps,
): Promise<etcdserverpb.Member[]> {
  // "0" is the character after "/".
  const [key, rangeEnd] = [Buffer.from(`${prefix}/`), Buffer.from(`${prefix}0`)];
  try {
    const request = RangeRequest.create(namespace.range({ key, rangeEnd }));
    const { kvs } = await cluster.callAsUser(Range, request);
    return kvs.flatMap(({ value }) => registeredIn(value.toString()));
  } catch (error) {
    logger.warn("cannot read the registered proxies", { prefix, error: formatError(error) });
    return [];
  }
}

/** Parses a registration, which has the JSON format of clientv3's naming/endpoints package. */
function registeredIn(value: string): etcdserverpb.Member[] {
  try {
    const { Addr: address, Metadata: metadata } = JSON.parse(value) as Record<string, unknown>;
    const { name } = JSON.parse(String(metadata)) as Record<string, unknown>;
    return typeof address === "string" ? [createMember(String(name), address)] : [];
  } catch {
    // Not a proxy registration.
    return [];
  }
}

/** Keeps this proxy registered with a lease, so that its entry expires when the proxy dies. */
export class Registration {
  readonly #group: ProxyGroup;
  readonly #deps: MemberDeps;
  #leaseId: bigint | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(group: ProxyGroup, deps: MemberDeps) {
    this.#group = group;
    this.#deps = deps;
  }

  /** Resolves after the first attempt. Further attempts run in the background. */
  async start(): Promise<void> {
    const { logger } = this.#deps;
    const { advertised, ttlSeconds } = this.#group;
    try {
      this.#leaseId = await this.#register();
      logger.info("registered session with lease", { addr: advertised, "lease-ttl": ttlSeconds });
      this.#later((ttlSeconds * 1_000) / 3, () => this.#renew());
    } catch (error) {
      logger.warn("failed to create a session", { addr: advertised, error: formatError(error) });
      this.#later(proxyLimits.registerPauseMs, () => this.start());
    }
  }

  /** Removes the entry, if the cluster can be reached in time. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    if (this.#leaseId === undefined) return;
    const request = LeaseRevokeRequest.create({ id: this.#leaseId });
    const options = { timeoutMs: proxyLimits.stopGraceMs };
    await this.#deps.cluster.callAsUser(LeaseRevoke, request, options).catch(() => {});
  }

  async #register(): Promise<bigint> {
    const { cluster, namespace } = this.#deps;
    const { advertised, host, prefix, ttlSeconds } = this.#group;
    const grant = LeaseGrantRequest.create({ ttl: BigInt(ttlSeconds) });
    const { id: lease } = await cluster.callAsUser(LeaseGrant, grant);
    const entry = { Op: 0, Addr: advertised, Metadata: JSON.stringify({ name: host }) };
    const key = namespace.key(Buffer.from(`${prefix}/${advertised}`));
    const value = Buffer.from(JSON.stringify(entry));
    try {
      await cluster.callAsUser(Put, PutRequest.create({ key, value, lease }));
    } catch (error) {
      await cluster.callAsUser(LeaseRevoke, LeaseRevokeRequest.create({ id: lease })).catch(() => {});
      throw error;
    }
    return lease;
  }

  async #renew(): Promise<void> {
    const { cluster, logger } = this.#deps;
    const { ttlSeconds } = this.#group;
    try {
      const request = LeaseKeepAliveRequest.create({ id: this.#leaseId! });
      const { ttl } = await cluster.callAsUser(LeaseKeepAlive, request);
      if (ttl > 0n) this.#later((ttlSeconds * 1_000) / 3, () => this.#renew());
      else {
        logger.warn("session expired; registering again", { addr: this.#group.advertised });
        await this.start();
      }
    } catch {
      this.#later(proxyLimits.registerPauseMs, () => this.#renew());
    }
  }

  #later(delayMs: number, run: () => Promise<void>): void {
    if (!this.#isStopped) this.#timer = this.#deps.clock.after(delayMs, () => void run());
  }
}

function formatError(error: unknown): string {
  return errorMessage(error);
}
