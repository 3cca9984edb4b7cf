// Every reason for which the proxy simulations accept an error, an ended watch or a delay. Safety checks have none.

/** What the model records. The first three are faults: they stay recorded until the calm phase begins. */
export const faultCauses = ["slowness", "member failure", "outage"] as const;
export type Cause =
  | (typeof faultCauses)[number]
  | "leader loss"
  | "compaction"
  | "token expiry"
  | "progress withheld"
  | "heavy stream"
  | "slow client moved"
  | "memory shed";

/** Where a client can tell a proxy from a healthy member. Each is a row in docs/reference/proxies.md#exceptions. */
export const proxyExceptions = {
  "A call fails": ["member failure"],
  "A stream ends inside a response": ["member failure"],
  "A resumed watch is rejected": ["member failure", "slow client moved"],
  "A resumed watch is compacted": ["member failure", "slow client moved"],
  "A response is late": ["heavy stream"],
  "A stream ends for lack of memory": ["memory shed"],
  "No member is available": ["outage"],
} as const satisfies Record<string, readonly Cause[]>;

/** What a client also sees at a member. */
const memberExceptions = {
  "its own member has failed": ["member failure", "outage"],
  "a stream that requires a leader ends": ["leader loss"],
  "a new stream that requires a leader is rejected": faultCauses,
  "a member that lags rejects a new token": faultCauses,
  "a write is rejected for lack of space": ["outage"],
  "a lease expires": ["slowness", "outage"],
  "a watch that is behind is compacted": ["compaction"],
  "a token expires while a request is under way": ["token expiry"],
  "a progress request is ignored": ["progress withheld"],
} as const satisfies Record<string, readonly Cause[]>;

/** An exception applies only if one of its causes is recorded. */
export const exceptions: Record<Exception, readonly Cause[]> = { ...proxyExceptions, ...memberExceptions };
export type Exception = keyof typeof proxyExceptions | keyof typeof memberExceptions;
