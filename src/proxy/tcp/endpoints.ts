import { formatHostPort } from "../../platform/address/index.ts";
import { type Clock, errorMessage, type Logger, type Timer } from "../../platform/base/index.ts";

/** A server to which connections are forwarded. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** From the SRV record: endpoints with the lowest value are preferred. @default 0 */
  readonly priority?: number;
  /** From the SRV record: share of the connections. @default 0: all get the same */
  readonly weight?: number;
}

/** `host:port` */
export function formatAddress({ host, port }: Endpoint): string {
  return formatHostPort(host, port);
}

interface EndpointsOptions {
  readonly retryDelayMs: number;
  /** Resolves if the endpoint accepts a connection. */
  readonly probe: (endpoint: Endpoint) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Uniformly distributed over 0 <= n < bound. */
  readonly below: (bound: number) => number;
}

/**
 * Chooses an endpoint for each connection: round-robin, or by SRV priority and weight. Failed ones are skipped for a
 * while.
 */
export class Endpoints {
  readonly #options: EndpointsOptions;
  readonly #all: readonly Endpoint[];
  /** Failed endpoints and their retry timers. */
  readonly #failed = new Map<Endpoint, Timer>();
  #roundRobin = 0;

  constructor(all: readonly Endpoint[], options: EndpointsOptions) {
    this.#all = all;
    this.#options = options;
  }

  /**
   * An endpoint that is not in `tried`; undefined if there is none left. If all have failed, failed ones are tried
   * again.
   */
  next(tried: ReadonlySet<Endpoint>): Endpoint | undefined {
    const left = this.#all.filter((endpoint) => !tried.has(endpoint));
    const working = left.filter((endpoint) => !this.#failed.has(endpoint));
    return this.#choose(working.length > 0 ? working : left);
  }

  failed(endpoint: Endpoint, reason: string): void {
    if (this.#failed.has(endpoint)) return;
    const { logger, retryDelayMs } = this.#options;
    logger.warn("deactivated endpoint", {
      address: formatAddress(endpoint),
      "retry-delay-ms": retryDelayMs,
      error: reason,
    });
    this.#retryLater(endpoint);
  }

  /** Records that the endpoint accepted a connection. */
  markActive(endpoint: Endpoint): void {
    const timer = this.#failed.get(endpoint);
    if (timer === undefined) return;
    timer.cancel();
    this.#failed.delete(endpoint);
    this.#options.logger.info("activated endpoint", { address: formatAddress(endpoint) });
  }

  stop(): void {
    for (const timer of this.#failed.values()) timer.cancel();
  }

  #choose(candidates: readonly Endpoint[]): Endpoint | undefined {
    const best = Math.min(...candidates.map(({ priority = 0 }) => priority));
    const preferred = candidates.filter(({ priority = 0 }) => priority === best);
    const total = preferred.reduce((sum, { weight = 0 }) => sum + weight, 0);
    if (total === 0) {
      this.#roundRobin += 1;
      return preferred[(this.#roundRobin - 1) % preferred.length];
    }
    let ticket = this.#options.below(total);
    return preferred.find(({ weight = 0 }) => {
      ticket -= weight;
      return ticket < 0;
    });
  }

  #retryLater(endpoint: Endpoint): void {
    const { clock, retryDelayMs } = this.#options;
    this.#failed.set(
      endpoint,
      clock.after(retryDelayMs, () => void this.#retry(endpoint)),
    );
  }

  async #retry(endpoint: Endpoint): Promise<void> {
    const { logger, probe, retryDelayMs } = this.#options;
    try {
      await probe(endpoint);
      this.markActive(endpoint);
    } catch (error) {
      // It may have been activated by a client's connection meanwhile.
      if (!this.#failed.has(endpoint)) return;
      logger.warn("cannot activate endpoint", {
        address: formatAddress(endpoint),
        "retry-delay-ms": retryDelayMs,
        error: errorMessage(error),
      });
      this.#retryLater(endpoint);
    }
  }
}
