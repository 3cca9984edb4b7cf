import { type Clock, EtcdError, type MonotonicMs } from "../../base/index.ts";
import type { Member } from "../../server/index.ts";
import { LargeMessage, StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import { putsIn } from "../asked-puts.ts";
import { type Caller, type Method, serverStreaming, unary } from "../method.ts";
import { shownBy } from "../shown-identity.ts";
import type { Limits, LimitsTable, PrefixLimits } from "./limits-table.ts";

const { Compact } = services["etcdserverpb.KV"];
const { Authenticate, AuthStatus } = services["etcdserverpb.Auth"];

/** Methods without limits. A lease that cannot be renewed would expire, and its keys with it. Before a login there is no user. */
const exemptMethods: ReadonlySet<string> = new Set([
  ...[Compact, Authenticate, AuthStatus].map(({ path }) => path),
  ...Object.values(services["etcdserverpb.Lease"]).map(({ path }) => path),
  ...Object.values(services["grpc.health.v1.Health"]).map(({ path }) => path),
]);

const unlimited: Limits = {
  requestsPerSecond: undefined,
  bytesInFlight: undefined,
  watches: undefined,
  prefixes: new Map(),
};

/** Above this many users, idle ones are forgotten. */
const usersMin = 1_000;

type PrefixSize = ReturnType<Member["sizeBelow"]>;

interface LimitModules {
  readonly member: Pick<Member, "sizeBelow"> & {
    readonly users: Pick<Member["users"], "areAsked">;
  };
  readonly clock: Clock;
}

/** A user with limits and current use. */
interface User {
  readonly name: string;
  readonly limits: Limits;
  readonly load: UserLoad;
}

/** `--limits-file`: refuses requests that exceed a limit of their user, and names the limit. Other users are not affected. */
export class UserLimits {
  readonly #modules: LimitModules;
  readonly #loads = new Map<string, UserLoad>();
  #loadsMax = usersMin;
  #table: LimitsTable = { default: unlimited, users: new Map() };
  /** Current sizes of all prefixes with limits. */
  #sizes = new Map<string, PrefixSize>();

  constructor(modules: LimitModules, table: LimitsTable) {
    this.#modules = modules;
    this.use(table);
  }

  /** Replaces all limits. */
  use(table: LimitsTable): void {
    this.#table = table;
    const before = this.#sizes;
    this.#sizes = new Map();
    for (const { prefixes } of [table.default, ...table.users.values()]) {
      for (const prefix of prefixes.keys()) {
        const size = before.get(prefix) ?? this.#sizes.get(prefix);
        this.#sizes.set(prefix, size ?? this.#modules.member.sizeBelow(prefix));
        before.delete(prefix);
      }
    }
    for (const size of before.values()) size.stop();
  }

  /** Adds limits to a method. For watches see `refusalOfWatch`. */
  over(method: Method): Method {
    const { path } = method.shape;
    if (method.kind === "streaming" || exemptMethods.has(path)) return method;
    if (method.kind === "server streaming") {
      return serverStreaming(method.shape, (request, responses, caller) => {
        countRequest(this.#userOf(caller));
        return method.handle(request, responses, caller);
      });
    }
    return unary(method.shape, async (request, caller) => {
      const user = this.#userOf(caller);
      countRequest(user);
      const release = hold(user, caller.requestBytes);
      try {
        await this.#checkRoom(user, path, request);
        const answer = await method.handle(request, caller);
        return answer instanceof LargeMessage ? held(user, answer) : answer;
      } finally {
        release();
      }
    });
  }

  /** Checks a request for a new watch on this stream. @returns why it is refused; undefined if it is allowed */
  refusalOfWatch(caller: Caller, stream: { readonly size: number }): StatusError | undefined {
    const user = this.#userOf(caller);
    const { streams } = user.load;
    if (!streams.has(stream)) {
      streams.add(stream);
      caller.onOver(() => streams.delete(stream));
    }
    try {
      countRequest(user);
      check(user, { limit: "watches", max: user.limits.watches, wanted: user.load.watches + 1 });
    } catch (error) {
      if (error instanceof StatusError) return error;
      throw error;
    }
    return undefined;
  }

  #userOf(caller: Caller): User {
    const name = this.#nameOf(caller);
    const isFree = name === "root" && !this.#table.users.has(name);
    const limits = isFree ? unlimited : (this.#table.users.get(name) ?? this.#table.default);
    let load = this.#loads.get(name);
    if (load === undefined) {
      load = new UserLoad(this.#modules.clock);
      if (this.#loads.size >= this.#loadsMax) this.#forgetIdle();
      this.#loads.set(name, load);
    }
    return { name, limits, load };
  }

  /** Empty without a user. While authentication is disabled, the name in the certificate counts. */
  #nameOf(caller: Caller): string {
    if (!this.#modules.member.users.areAsked) return shownBy(caller).commonName() ?? "";
    try {
      return caller.who.user;
    } catch (error) {
      // An invalid token: the handler returns this error.
      if (error instanceof EtcdError) return "";
      throw error;
    }
  }

  #forgetIdle(): void {
    for (const [name, load] of this.#loads) if (load.isIdle) this.#loads.delete(name);
    this.#loadsMax = Math.max(usersMin, 2 * this.#loads.size);
  }

  /** Refuses puts that exceed the limits of a prefix. Concurrent puts do not see each other, so the limits can be exceeded slightly. */
  async #checkRoom(user: User, path: string, request: unknown): Promise<void> {
    if (user.limits.prefixes.size === 0) return;
    const puts = [...putsIn(path, request)];
    if (puts.length === 0) return;
    for (const [prefix, limits] of user.limits.prefixes) {
      const below = new Map<string, number>();
      for (const { key, bytes } of puts) {
        if (key.startsWith(prefix)) below.set(key, Math.max(bytes, below.get(key) ?? 0));
      }
      if (below.size > 0) await this.#checkPrefix(user, { prefix, limits, below });
    }
  }

  async #checkPrefix(
    user: User,
    {
      prefix,
      limits,
      below,
    }: {
      readonly prefix: string;
      readonly limits: PrefixLimits;
      /** Bytes to be written, by key. */
      readonly below: ReadonlyMap<string, number>;
    },
  ): Promise<void> {
    const { keys: keysMax = Infinity, bytes: bytesMax = Infinity } = limits;
    const size = this.#sizes.get(prefix)!;
    let keys = size.keys + below.size;
    let bytes = (size.bytes ?? 0) + [...below.values()].reduce((sum, more) => sum + more, 0);
    if (keys <= keysMax && bytes <= bytesMax) return;
    const replaced = await size.sizeOf(below.keys());
    keys -= replaced.keys;
    bytes -= replaced.bytes;
    const place = JSON.stringify(Buffer.from(prefix, "latin1").toString());
    // Replacing pairs by smaller ones is always allowed.
    if (below.size > replaced.keys) {
      check(user, { limit: `keys below ${place}`, max: keysMax, wanted: keys });
    }
    if (bytes > (size.bytes ?? 0)) {
      check(user, { limit: `bytes below ${place}`, max: bytesMax, wanted: bytes });
    }
  }
}

function countRequest({ name, limits, load }: User): void {
  const { requestsPerSecond } = limits;
  if (requestsPerSecond === undefined || load.takesRequest(requestsPerSecond)) return;
  throw limitExceeded(name, "requests-per-second", requestsPerSecond);
}

/** Counts bytes in flight. @returns a function that releases them */
function hold(user: User, bytes: number): () => void {
  const { limits, load } = user;
  const wanted = load.bytesInFlight + bytes;
  check(user, { limit: "bytes-in-flight", max: limits.bytesInFlight, wanted });
  load.bytesInFlight += bytes;
  return () => {
    load.bytesInFlight -= bytes;
  };
}

/** Counts a large response until the client has read it. */
function held(user: User, { source }: LargeMessage): LargeMessage {
  try {
    const release = hold(user, source.length);
    return new LargeMessage({
      length: source.length,
      pull: (maxBytes) => source.pull(maxBytes),
      close() {
        source.close?.();
        release();
      },
    });
  } catch (error) {
    source.close?.();
    throw error;
  }
}

function check(
  { name }: User,
  { limit, max = Infinity, wanted }: { limit: string; max: number | undefined; wanted: number },
): void {
  if (wanted > max) throw limitExceeded(name, limit, max);
}

function limitExceeded(name: string, limit: string, max: number): StatusError {
  const who = name === "" ? "clients without a user" : `user ${JSON.stringify(name)}`;
  const text = `etcdserver: limit of ${who} exceeded: ${limit}, at most ${max}`;
  return new StatusError(StatusCode.resourceExhausted, text);
}

/** Current use by one user. */
class UserLoad {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** Open watch streams. */
  readonly streams = new Set<{ readonly size: number }>();
  bytesInFlight = 0;
  /** A token bucket that holds the requests of one second. */
  #left = Number.POSITIVE_INFINITY;
  #countedMs: MonotonicMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  get watches(): number {
    let watches = 0;
    for (const { size } of this.streams) watches += size;
    return watches;
  }

  /** Counts a request. False if it exceeds the limit. */
  takesRequest(perSecond: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const since = ((nowMs - this.#countedMs) * perSecond) / 1_000;
    this.#left = Math.min(perSecond, this.#left + since);
    this.#countedMs = nowMs;
    if (this.#left < 1) return false;
    this.#left--;
    return true;
  }

  /** Nothing is in use, and the bucket is full again. */
  get isIdle(): boolean {
    const isQuiet = this.#clock.monotonicMs() - this.#countedMs > 1_000;
    return isQuiet && this.bytesInFlight === 0 && this.streams.size === 0;
  }
}
