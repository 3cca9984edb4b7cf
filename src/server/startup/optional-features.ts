// The code of these features is loaded only if they are enabled, which saves memory and time at the start.

import type { Clock, Logger } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { RealRandom } from "../../platform/host/index.ts";
import type { Profiler } from "../../wire/pprof/index.ts";
import type { Tracing } from "../tracing/index.ts";
import type { MemberConsoleDeps } from "./console/member-api.ts";

/** Call this before the TLS files are read: it replaces certificates that expired while the member was down. */
export async function openCerts(settings: Settings, deps: { readonly clock: Clock; readonly logger: Logger }) {
  return settings.autoRenewCerts ? (await import("../certs/index.ts")).MemberCerts.open(settings, deps) : undefined;
}

/** Loads the console's code only if the console is enabled. @throws {Error} if the page is missing */
export async function loadConsole(deps: MemberConsoleDeps) {
  const { openConsole } = await import("./console/open-console.ts");
  return openConsole(deps);
}

/** At log level debug, upstream etcd serves profiles too. */
export async function startProfiler({ enablePprof, logLevel }: Settings, clock: Clock): Promise<Profiler | undefined> {
  if (!enablePprof && logLevel !== "debug") return undefined;
  const { Profiler } = await import("../../wire/pprof/index.ts");
  return Profiler.start(clock);
}

export async function openTraces(
  settings: Settings,
  deps: { readonly clock: Clock; readonly logger: Logger },
): Promise<Tracing | undefined> {
  if (!settings.enableDistributedTracing) return undefined;
  const { startTracing } = await import("../tracing/index.ts");
  return startTracing({
    address: settings.distributedTracingAddress,
    serviceName: settings.distributedTracingServiceName,
    instanceId: settings.distributedTracingInstanceId,
    samplesPerMillion: settings.distributedTracingSamplesPerMillion,
    random: new RealRandom(),
    ...deps,
  });
}
