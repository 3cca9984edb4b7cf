// Discovery: members of a new cluster meet at a service that they all know. Each registers itself. The first ones, as
// many as the cluster's size, are its members, in the order of their registrations.
import { type Clock, errorMessage, formatHexId, type Logger, sleep } from "../../platform/base/index.ts";
import { BootstrapError, FullClusterError } from "./bootstrap-error.ts";

export interface Registration {
  /** A member's ID in hex. */
  readonly id: string;
  /** `name=url`; for a member with several URLs, repeated and separated by commas. */
  readonly value: string;
  /** Increases with each registration. */
  readonly order: number;
}

export interface Registrations {
  readonly members: readonly Registration[];
  /** The service's revision or index when the registrations were read. */
  readonly position: number;
}

/** The service's data for one cluster. */
export interface DiscoveryService {
  /** Identifies the service in messages, by its address and token or by its URL. */
  readonly name: string;
  /** The token from which the cluster's IDs are made. */
  readonly token: string;
  /**
   * Returns the cluster size that is stored at the service, or undefined if there is none.
   * @throws {TransientDiscoveryError}
   */
  size(): Promise<string | undefined>;
  /** @throws {TransientDiscoveryError} */
  registrations(): Promise<Registrations>;
  /** @throws {TransientDiscoveryError} */
  register(id: string, value: string): Promise<void>;
  /** Resolves when there may be a registration after `position`. @throws {TransientDiscoveryError} */
  changed(position: number): Promise<void>;
  close(): void;
}

/** The service is unavailable now, but may recover. */
export class TransientDiscoveryError extends Error {
  override readonly name = "TransientDiscoveryError";
}

interface NewMember {
  readonly memberId: bigint;
  /** What this member registers: `name=url`. */
  readonly registration: string;
}

interface DiscoveryDeps {
  readonly service: DiscoveryService;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Pauses between attempts, doubled each time (etcd: 1 s up to 256 s). */
const retryFirstMs = 1_000;
const retryLastMs = 256_000;

/**
 * Registers this member and waits until the cluster is complete. While the service is unavailable, it keeps trying.
 * Returns the members in the form of --initial-cluster.
 * @throws {BootstrapError} if the cluster has no size, or is complete without this member
 */
export async function discoverCluster(newMember: NewMember, deps: DiscoveryDeps): Promise<string> {
  const { service, logger } = deps;
  const own = formatHexId(newMember.memberId);
  const size = parseSize(await withRetries(deps, () => service.size()), service);
  const before = await withRetries(deps, () => service.registrations());
  rejectFull(before, { own, size, service });
  const earlier = before.members.find(({ id }) => id === own);
  if (earlier?.value !== newMember.registration) {
    await withRetries(deps, () => service.register(own, newMember.registration));
  }
  logger.info("registered at the discovery service", { service: service.name, "member-id": own });
  for (;;) {
    const found = await withRetries(deps, () => service.registrations());
    rejectFull(found, { own, size, service });
    const members = inOrder(found).slice(0, size);
    logger.info("found members at the discovery service", {
      service: service.name,
      found: members.map(({ value }) => value),
      wanted: size,
    });
    if (members.length === size) return complete(members, service);
    await withRetries(deps, () => service.changed(found.position));
  }
}

function complete(members: readonly Registration[], { name }: DiscoveryService): string {
  const text = members.map(({ value }) => value).join(",");
  const names = new Set(members.map(({ value }) => value.split("=")[0]));
  if (names.size === members.length) return text;
  throw new BootstrapError(`Cannot discover the cluster: members at ${name} have the same --name: ${text}`);
}

function parseSize(text: string | undefined, { name }: DiscoveryService): number {
  if (text === undefined) {
    throw new BootstrapError(
      `Cannot discover the cluster: discovery: size key not found at ${name}; write the number of members there first`,
    );
  }
  const size = /^\+?\d{1,9}$/.test(text.trim()) ? Number(text) : 0;
  if (size > 0) return size;
  throw new BootstrapError(
    `Cannot discover the cluster: discovery: size key is bad at ${name}: ${JSON.stringify(text)}; expected the number of members`,
  );
}

function inOrder({ members }: Registrations): Registration[] {
  return [...members].sort((a, b) => a.order - b.order);
}

/** Throws if the first `size` registrations exist and this member is not among them. */
function rejectFull(
  registrations: Registrations,
  { own, size, service }: { own: string; size: number; service: DiscoveryService },
): void {
  const chosen = inOrder(registrations).slice(0, size);
  if (chosen.length < size || chosen.some(({ id }) => id === own)) return;
  throw new FullClusterError(
    `Cannot discover the cluster: discovery: cluster is full: ${service.name} has ${size} members already: ${chosen.map(({ value }) => value).join(", ")}`,
  );
}

/** Repeats queries while the service is unavailable. */
async function withRetries<T>({ service, clock, logger }: DiscoveryDeps, query: () => Promise<T>): Promise<T> {
  for (let waitMs = retryFirstMs; ; waitMs = Math.min(2 * waitMs, retryLastMs)) {
    try {
      return await query();
    } catch (error) {
      if (!(error instanceof TransientDiscoveryError)) throw error;
      const fields = { service: service.name, error: errorMessage(error), "retry-ms": waitMs };
      logger.warn("the discovery service is unavailable; retrying", fields);
    }
    await sleep(clock, waitMs);
  }
}
