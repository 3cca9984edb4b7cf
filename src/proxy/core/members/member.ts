import type { Duplex } from "node:stream";
import type { ConnectionUse, MemberConnection } from "../../../client/policy/index.ts";
import type { Logger } from "../../../platform/base/index.ts";
import type { Http2Limits, OnInternalError } from "../../../wire/http2/index.ts";
import type { Health } from "./classify-health.ts";
import type { LivenessDeps } from "./liveness-check.ts";

export interface MemberDeps extends LivenessDeps {
  readonly http2Limits: Http2Limits;
  readonly logger: Logger;
  readonly onInternalError?: OnInternalError;
  /** Uniformly distributed over 0 <= n < 1. */
  readonly fraction: () => number;
  /** Connects to a client URL, with TLS if it requires that. */
  dial(url: string): Promise<Duplex>;
  /** The value of `via` for requests that have none. By it, a reverse proxy recognizes a relay or a loop. */
  readonly via: string;
  /** Returns the value of the `proxyField` header. Without the header, members do not list this proxy. */
  readonly describe?: () => string;
  /** Members must not take the CN of this process's certificate for the user of a call. */
  readonly hidesCertificate: boolean;
  /** If this is 0, the operating system's connect timeout applies. */
  readonly dialTimeoutMs: number;
  readonly failureWaitMs: number;
}

/** What connections and requests know about their member. `MemberTracker` implements it. */
export interface Member {
  readonly urls: readonly string[];
  readonly health: Health;
  /** See `rateImpairment`. An impaired member is used only while no other is better. */
  readonly impairment: number;
  /** For how long another member has been clearly better and known to be current; 0 if none is. */
  readonly worseMs: number;
  /** It is known to have applied this revision. */
  revision: number;
  readonly canPush: boolean;
  /** It reports itself that it has no leader or makes no progress. */
  readonly reportsFailure: boolean;
  /** Whether a progress notification is known to follow the events that it covers. */
  readonly hasOrderedProgress: boolean;
  /** Whether it would authenticate a v2 client without a password as the CN of the proxy's certificate. */
  readonly lendsIdentity: boolean;
  /**
   * Whether the proxy may fail a Lock or Campaign here. Its client would repeat it at any member. Unless both members
   * have `keepsSharedCandidates`, the clean-up of the first call can then delete the key of a lock's holder.
   */
  readonly mayFailCandidates: boolean;
  /** The streams that can continue at another member. */
  readonly movables: Set<ConnectionUse>;
  /** The requests that have connections of their own, each with the connection that monitors it. */
  readonly separate: Map<ConnectionUse, MemberConnection>;
  /** Excludes the member until the next poll. A learner that withholds its status is only noticed by a rejection. */
  markLearner(): void;
}
