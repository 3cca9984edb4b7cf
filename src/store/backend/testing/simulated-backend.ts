import type { Clock } from "../../../platform/base/index.ts";
import type { Backend } from "../backend.ts";
import { openBackend } from "../open-backend.ts";
import type { SimulatedLevelOptions } from "./level-files.ts";
import { simulatedEngine } from "./simulated-level.ts";

interface SimulatedBackendOptions extends SimulatedLevelOptions {
  readonly dir: string;
  readonly clock?: Clock;
  /** @default four memory tables, so that a test with little data has several segments */
  readonly segmentBytes?: number;
}

/**
 * The product's backend on a LevelDB whose files are all on the simulated disk: after a power failure the next one
 * finds the rest.
 */
export function openSimulatedBackend({ dir, clock, ...options }: SimulatedBackendOptions): Promise<Backend> {
  const { disk, segmentBytes = 4 * options.writeBufferBytes } = options;
  return openBackend({ dir, disk, engine: simulatedEngine(options), clock, segmentBytes });
}
