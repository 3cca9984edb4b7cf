import { hash } from "node:crypto";
import { type Clock, EtcdError } from "../../../platform/base/index.ts";
import {
  LargeMessage,
  type ServerCall,
  type ServiceMethod,
  StatusError,
  serverStreaming,
  unary,
} from "../../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { Member } from "../../core/index.ts";
import { type Authenticator, extractCredentials, findCommonName, identify } from "../call-credentials.ts";
import { onWrite } from "../call-writes.ts";
import { putsIn } from "../requested-puts.ts";
import { largeResponseBytes } from "../response-source.ts";
import { limitResponses } from "./limited-responses.ts";
import type { Limits, LimitsTable } from "./limits-table.ts";
import { PrefixQuota } from "./prefix-quota.ts";
import { countRequest, holdBytes, holdWatch, type User, UserLoad } from "./user-load.ts";

const { Compact } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseRevoke, LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { Authenticate, AuthStatus } = services["etcdserverpb.Auth"];
const { Observe } = services["v3electionpb.Election"];

/**
 * Limits do not apply to these methods. A rejected renewal would let a lease expire with its keys, and a client that
 * has not logged in has no user to charge.
 */
const exemptMethods: ReadonlySet<string> = new Set(
  [
    Compact,
    Authenticate,
    AuthStatus,
    LeaseGrant,
    LeaseRevoke,
    LeaseKeepAlive,
    ...Object.values(services["grpc.health.v1.Health"]),
  ].map(({ path }) => path),
);

const unlimited: Limits = {
  requestsPerSecond: undefined,
  bytesInFlight: undefined,
  watches: undefined,
  prefixes: new Map(),
};

/** Above this many users, idle ones are forgotten. */
const usersMin = 1_000;

interface LimitDeps {
  readonly member: {
    readonly kv: Pick<Member["kv"], "sizeBelow">;
    readonly users: Authenticator;
  };
  readonly clock: Clock;
}

/**
 * `--limits-file`: rejects requests that exceed a limit of their user, and names the limit. Other users are not
 * affected.
 */
export class UserLimits {
  readonly #deps: LimitDeps;
  readonly #loads = new Map<string, UserLoad>();
  #loadsMax = usersMin;
  #table: LimitsTable = { default: unlimited, users: new Map() };
  /** The quota of each prefix that has a limit for any user. */
  #quotas = new Map<string, PrefixQuota>();

  constructor(deps: LimitDeps, table: LimitsTable) {
    this.#deps = deps;
    this.use(table);
  }

  /** Replaces all limits. */
  use(table: LimitsTable): void {
    this.#table = table;
    const before = this.#quotas;
    this.#quotas = new Map();
    for (const { prefixes } of [table.default, ...table.users.values()]) {
      for (const prefix of prefixes.keys()) {
        const quota = before.get(prefix) ?? this.#quotas.get(prefix);
        this.#quotas.set(prefix, quota ?? new PrefixQuota(prefix, this.#deps.member.kv.sizeBelow(prefix)));
        before.delete(prefix);
      }
    }
    for (const quota of before.values()) quota.stop();
  }

  /** Adds limits to a method. For watches see `admitWatch`. */
  over(method: ServiceMethod): ServiceMethod {
    const { shape } = method;
    if (method.kind === "streaming" || exemptMethods.has(shape.path)) return method;
    if (method.kind === "server streaming") {
      return serverStreaming(shape, (request, call) => {
        const user = this.#userNamed(this.#nameOf(call));
        countRequest(user);
        call.onOver(holdBytes(user, call.receivedBytes));
        if (shape.path === Observe.path) call.onOver(holdWatch(user));
        const hasLimit = user.limits.bytesInFlight !== undefined;
        return method.handle(request, hasLimit ? limitResponses(call, { user, shape }) : call);
      });
    }
    return unary(shape, async (request, call) => {
      const user = this.#userNamed(this.#nameOf(call));
      countRequest(user);
      const releaseRequest = holdBytes(user, call.receivedBytes);
      const reservations: (() => void)[] = [];
      const releasePuts = (): void => {
        for (const release of reservations.splice(0)) release();
      };
      try {
        if (user.limits.prefixes.size > 0) {
          await this.#reservePuts(user, { path: shape.path, request, reservations });
          // A lock or a campaign goes on waiting after its key is stored.
          onWrite(call, releasePuts);
        }
        const response = await method.handle(request, call);
        if (user.limits.bytesInFlight !== undefined) holdResponse(user, { shape, response, call });
        return response;
      } finally {
        releasePuts();
        releaseRequest();
      }
    });
  }

  /**
   * Counts a new watch. Identical ones that arrive through proxies count once, whether a proxy merges them or not.
   * @returns a function to call once when the watch ends, or why it is rejected
   */
  admitWatch(call: ServerCall, request: etcdserverpb.WatchCreateRequest): (() => void) | StatusError {
    const user = this.#userNamed(this.#nameOf(call));
    try {
      countRequest(user);
      return holdWatch(user, call.metadata.get("via") === undefined ? undefined : hashWatch(request));
    } catch (error) {
      if (error instanceof StatusError) return error;
      throw error;
    }
  }

  /**
   * Counts a request for keys of the v2 API.
   * @returns a function to call once, when its response is sent
   * @throws {StatusError}
   */
  admitV2(name: string, { bytes, isWatch }: { readonly bytes: number; readonly isWatch: boolean }): () => void {
    const user = this.#userNamed(name);
    countRequest(user);
    return isWatch ? holdWatch(user) : holdBytes(user, bytes);
  }

  #userNamed(name: string): User {
    const isFree = name === "root" && !this.#table.users.has(name);
    const limits = isFree ? unlimited : (this.#table.users.get(name) ?? this.#table.default);
    let load = this.#loads.get(name);
    if (load === undefined) {
      load = new UserLoad(this.#deps.clock);
      if (this.#loads.size >= this.#loadsMax) this.#forgetIdle();
      this.#loads.set(name, load);
    }
    return { name, limits, load };
  }

  /** Returns the caller's user name, or "". While authentication is disabled, the certificate's CN is used. */
  #nameOf(call: ServerCall): string {
    if (!this.#deps.member.users.isAuthEnabled) {
      // Gateways and proxies send a header that hides the CN, and any client can send it too. The header must not
      // bypass the limits that the file sets for this CN.
      const name = findCommonName(call.peer) ?? "";
      return this.#table.users.has(name) ? name : (extractCredentials(call).commonName() ?? "");
    }
    try {
      return identify(this.#deps.member, call).user;
    } catch (error) {
      // The token is invalid. The handler will report that error itself.
      if (error instanceof EtcdError) return "";
      throw error;
    }
  }

  #forgetIdle(): void {
    for (const [name, load] of this.#loads) if (load.isIdle) this.#loads.delete(name);
    this.#loadsMax = Math.max(usersMin, 2 * this.#loads.size);
  }

  /** Adds a function to `reservations` for each prefix in which it has reserved room. @throws {StatusError} */
  async #reservePuts(
    { name, limits }: User,
    { path, request, reservations }: { path: string; request: unknown; reservations: (() => void)[] },
  ): Promise<void> {
    const all = [...putsIn(path, request)];
    if (all.length === 0) return;
    // `use` may replace the quotas during an await below.
    const quotas = this.#quotas;
    for (const [prefix, prefixLimits] of limits.prefixes) {
      const puts = new Map<string, number>();
      for (const { key, bytes } of all) {
        if (key.startsWith(prefix)) puts.set(key, Math.max(bytes, puts.get(key) ?? 0));
      }
      if (puts.size === 0) continue;
      reservations.push(await quotas.get(prefix)!.reserve({ name, limits: prefixLimits, puts }));
    }
  }
}

/** Equal for watches with the same range and options. */
function hashWatch(request: etcdserverpb.WatchCreateRequest): string {
  return hash(
    "sha256",
    etcdserverpb.WatchCreateRequest.encode({ ...request, watchId: 0n, startRevision: 0n }),
    "base64",
  );
}

/**
 * Counts a large response, which is not encoded yet, as bytes in flight until the client has read it.
 * @throws {StatusError} if that exceeds the user's limit
 */
function holdResponse(
  user: User,
  { shape, response, call }: { shape: ServiceMethod["shape"]; response: unknown; call: ServerCall },
): void {
  const source = response instanceof LargeMessage ? response.source : undefined;
  const bytes = source?.length ?? shape.response.size(response);
  if (bytes <= largeResponseBytes) return;
  try {
    call.onClosed(holdBytes(user, bytes));
  } catch (error) {
    source?.close?.();
    throw error;
  }
}
