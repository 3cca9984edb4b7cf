// Traces of calls for an OpenTelemetry collector.
import type { Clock, Logger, Random } from "../../platform/base/index.ts";
import type { CallHooks } from "../../wire/grpc/index.ts";
import { CallTraces } from "./call-traces.ts";
import { Exporter } from "./exporter.ts";

interface TracingOptions {
  /** `host:port` of the collector. */
  readonly address: string;
  readonly serviceName: string;
  /** May be empty. */
  readonly instanceId: string;
  readonly samplesPerMillion: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
}

export interface Tracing {
  readonly onCallEnd: NonNullable<CallHooks["onCallEnd"]>;
  /** Stops tracing after one last attempt to send a batch of the queued spans. */
  stop(): Promise<void>;
}

/** @throws {TypeError} for an invalid address */
export function startTracing(options: TracingOptions): Tracing {
  const { address, clock, logger, random, samplesPerMillion } = options;
  const resource = {
    "service.name": options.serviceName,
    ...(options.instanceId !== "" && { "service.instance.id": options.instanceId }),
  };
  const exporter = new Exporter({ address, resource, clock, logger });
  const onSpan = exporter.add.bind(exporter);
  const { onCallEnd } = new CallTraces({ samplesPerMillion, clock, random, onSpan });
  return { onCallEnd, stop: () => exporter.stop() };
}
