import type { ClientDeps } from "../../../client/light/index.ts";
import type { Clock } from "../../../platform/base/index.ts";

/** Creates the dependencies of a client that runs inside a server. The server keeps the process alive itself. */
export function createClientDeps(clock: Clock): ClientDeps {
  return {
    monotonicMs: () => clock.monotonicMs(),
    after: (delayMs, run) => clock.after(delayMs, run),
    fraction: () => Math.random(),
  };
}
