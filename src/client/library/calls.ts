import type { MethodDescriptor } from "../../wire/protobuf/index.ts";
import type { Client as ClusterClient, StreamClientOptions } from "../core/index.ts";
import { backoffMs, CallLimit, isRepeatable } from "../policy/index.ts";
import { callOptionNames, rejectUnknown } from "./check-options.ts";
import { libraryLimits } from "./limits.ts";
import { publicError } from "./translate-error.ts";
import type { CallOptions } from "./types.ts";

/** Gives the client with these options another clock and transport. This is for simulations, and is not public. */
export const injectedDeps: WeakMap<object, Pick<StreamClientOptions, "deps" | "dial">> = new WeakMap();

/** The abort signal and timeout of one call, with the client's default applied. */
interface Limit {
  readonly signal: AbortSignal | undefined;
  readonly timeoutMs: number;
  readonly failsOnStall: boolean;
  readonly outlastsOutages: boolean;
}

/** Makes calls with the library's timeout and error types. Shared by all parts of the library. */
export class Calls {
  readonly cluster: ClusterClient;
  readonly #timeoutMs: number | undefined;

  constructor(cluster: ClusterClient, timeoutMs: number | undefined) {
    this.cluster = cluster;
    this.#timeoutMs = timeoutMs;
  }

  /** `ownNames` are the options that the caller has put into the request. @throws {EtcdError} */
  unary<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options: CallOptions = {},
    ownNames: readonly string[] = [],
  ): Promise<Response> {
    rejectUnknown(options, [...ownNames, ...callOptionNames]);
    const call = (limit: Limit) => this.cluster.unary(method, request, limit);
    return this.run(call, { ...options, isRepeatable: isRepeatable(method.path) });
  }

  /** A program that has set a timeout has said how long it wants to wait for the outcome of a write. */
  limitFor({ signal, timeoutMs = this.#timeoutMs }: CallOptions): Limit {
    return {
      signal,
      timeoutMs: timeoutMs ?? libraryLimits.callMs,
      failsOnStall: timeoutMs === undefined,
      outlastsOutages: timeoutMs === Number.POSITIVE_INFINITY,
    };
  }

  /** Pauses after this many failures in a row. @throws {ClientError} if the signal aborts */
  async backOff(failures: number, signal: AbortSignal): Promise<void> {
    const limit = new CallLimit(this.cluster.deps, { signal });
    await limit.pause(backoffMs(failures, limit.deps.fraction())).finally(() => limit.release());
  }

  /** Runs a call on the underlying client. @throws {EtcdError} */
  async run<T>(
    call: (limit: Limit) => Promise<T>,
    options: CallOptions & { readonly isRepeatable: boolean },
  ): Promise<T> {
    const { isRepeatable, signal } = options;
    signal?.throwIfAborted();
    try {
      return await call(this.limitFor(options));
    } catch (error) {
      throw publicError(error, { isRepeatable, signal });
    }
  }
}
