import type { MethodDescriptor } from "../../wire/protobuf/index.ts";
import type { ClientDeps, ClientError } from "../policy/index.ts";
import { systemDeps } from "./deps.ts";
import { type Endpoint, parseEndpoint } from "./endpoint.ts";
import { clientLimits } from "./limits.ts";
import { readTlsFiles, TlsFiles, type TlsMaterial, type TlsOptions } from "./tls-files.ts";

/** A password is exchanged for a token. A given token is used as it is, and never renewed. */
export type Credentials = { readonly user: string; readonly password: string } | { readonly token: string };

/** A failed attempt of a call; another one may follow. */
export interface FailedAttempt {
  /** The method's path, such as `/etcdserverpb.KV/Range`. */
  readonly method: string;
  /** The number of the attempt, starting at 0. */
  readonly attempt: number;
  /** The endpoint as the user wrote it. If no server was reached, this is the first configured endpoint. */
  readonly endpoint: string;
  readonly error: ClientError;
}

export interface ClientOptions {
  /** The servers, which are tried in this order. At least one is required. See `parseEndpoint` for the format. */
  readonly endpoints: readonly string[];
  /** If given, even if empty, endpoints without a scheme use TLS. Those with https or unixs always do. */
  readonly tls?: TlsOptions | undefined;
  /** Sent with every call, as a token. */
  readonly credentials?: Credentials | undefined;
  /** Timeout for a connection to one server, and for a token, in milliseconds; 0 or less: none. @default 2000 */
  readonly dialTimeoutMs?: number;
  /** Time between pings on a connection, at least 10000. @default 10000 */
  readonly keepaliveTimeMs?: number;
  /** A connection is closed when a ping is not acknowledged within this time; 0 or less: the default. @default 6000 */
  readonly keepaliveTimeoutMs?: number;
  /** @default 2 MiB */
  readonly sendBytesMax?: number;
  /** @default 2 GiB - 1 */
  readonly receiveBytesMax?: number;
  /** Maximum number of attempts for one call. @default 100 */
  readonly attemptsMax?: number;
  /**
   * Behaviour of a call while no endpoint accepts a connection: wait for its deadline, or fail at once.
   * @default "wait"
   */
  readonly whenUnreachable?: "wait" | "fail";
  /**
   * Probes a member whose responses are overdue, and leaves it if another connection makes progress.
   * @default true with several endpoints
   */
  readonly probesMembers?: boolean;
  readonly onFailedAttempt?: (attempt: FailedAttempt) => void;
  readonly deps?: ClientDeps;
}

export type Metadata = readonly (readonly [name: string, value: string])[];

export interface CallOptions {
  /** Timeout over all attempts, in milliseconds. @default none */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** A server without a leader rejects the call. */
  readonly requiresLeader?: boolean;
  /** For a part of a long-lived operation: a repeatable call is retried through any outage, until its limit. */
  readonly outlastsOutages?: boolean;
  /** A write fails before its timeout if its member has stalled while another one makes progress. */
  readonly failsOnStall?: boolean;
  /** Additional metadata to send with the call. */
  readonly metadata?: Metadata;
}

/** Sends requests to an etcd cluster. */
export interface UnaryCaller {
  readonly endpoints: readonly string[];
  /** @throws {ClientError} */
  unary<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options?: CallOptions,
  ): Promise<Response>;
  /** Requests a token now instead of with the first call. Does nothing without credentials. @throws {ClientError} */
  authenticate(options?: CallOptions): Promise<void>;
  /** Closes all connections, which ends all calls. */
  close(): void;
}

/** The options with defaults, and with the contents of files. */
export interface ClientSettings {
  readonly endpoints: readonly Endpoint[];
  /** The current contents of the TLS files. If undefined, TLS is used only where an endpoint requires it. */
  readonly tls: TlsMaterial | undefined;
  readonly credentials: Credentials | undefined;
  readonly dialTimeoutMs: number;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly sendBytesMax: number;
  readonly receiveBytesMax: number;
  readonly attemptsMax: number;
  readonly whenUnreachable: "wait" | "fail";
  readonly probesMembers: boolean;
  readonly onFailedAttempt: (attempt: FailedAttempt) => void;
  readonly deps: ClientDeps;
}

/** @throws {TypeError} without an endpoint, or for an invalid one @throws {TlsFileError} */
export function resolveClientSettings(options: ClientOptions): ClientSettings {
  if (options.endpoints.length === 0) throw new TypeError("Cannot create a client: no endpoint");
  const { dialTimeoutMs = clientLimits.dialTimeoutMs, keepaliveTimeoutMs = 0 } = options;
  const tlsFiles = options.tls === undefined ? undefined : new TlsFiles(options.tls);
  return {
    endpoints: options.endpoints.map(parseEndpoint),
    get tls() {
      return tlsFiles?.current;
    },
    credentials: options.credentials,
    dialTimeoutMs: dialTimeoutMs > 0 ? dialTimeoutMs : Number.POSITIVE_INFINITY,
    keepaliveTimeMs: Math.max(options.keepaliveTimeMs ?? 0, clientLimits.keepaliveTimeMsMin),
    keepaliveTimeoutMs: keepaliveTimeoutMs > 0 ? keepaliveTimeoutMs : clientLimits.keepaliveTimeoutMs,
    sendBytesMax: options.sendBytesMax ?? clientLimits.sendBytesMax,
    receiveBytesMax: options.receiveBytesMax ?? clientLimits.receiveBytesMax,
    attemptsMax: options.attemptsMax ?? clientLimits.attemptsMax,
    whenUnreachable: options.whenUnreachable ?? "wait",
    probesMembers: options.probesMembers ?? options.endpoints.length > 1,
    onFailedAttempt: options.onFailedAttempt ?? (() => {}),
    deps: options.deps ?? systemDeps,
  };
}

/** Kept for redials, because loading the machine's CAs is slow. */
const defaultTls = new WeakMap<Endpoint, TlsMaterial>();

/** The TLS settings of a connection to `endpoint`; undefined for a plain one. */
export function tlsFor(endpoint: Endpoint, tls: TlsMaterial | undefined): TlsMaterial | undefined {
  if (endpoint.tls === "never") return undefined;
  if (tls !== undefined || endpoint.tls === "optional") return tls;
  if (!defaultTls.has(endpoint)) defaultTls.set(endpoint, readTlsFiles({}));
  return defaultTls.get(endpoint);
}

/** A reverse proxy that advertises itself returns the members' own URLs to a request with this field. */
export const realMembersField = "etcd-real-members";

/** The options of a MemberList call whose caller is going to connect to each member. */
export function withRealMembers(options: CallOptions): CallOptions {
  return { ...options, metadata: [...(options.metadata ?? []), [realMembersField, "true"]] };
}
