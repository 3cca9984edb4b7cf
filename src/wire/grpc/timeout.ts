const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/**
 * Parses `grpc-timeout`: at most eight digits and a unit. Returns milliseconds, possibly with a fraction; undefined if
 * it is malformed.
 */
export function parseTimeoutMs(text: string): number | undefined {
  const match = /^([0-9]{1,8})([HMSmun])$/.exec(text);
  if (match === null) return undefined;
  return Number(match[1]) * unitMs[match[2]!]!;
}

/**
 * How long a server waits before it ends a call with this timeout. The client's own timer must expire first: etcd's Go
 * client repeats any request, even a write, that gets DEADLINE_EXCEEDED while it has time left. Node's timers can fire
 * two milliseconds early, and the clocks of two machines run at slightly different rates.
 */
export function extendTimeoutMs(timeoutMs: number): number {
  return timeoutMs + 20 + Math.ceil(timeoutMs / 1_000);
}
