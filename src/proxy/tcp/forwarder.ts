import type { Socket } from "node:net";
import { connectTcp } from "../../platform/address/index.ts";
import type { Clock, Logger, Timer } from "../../platform/base/index.ts";
import { LogRateLimiter } from "../../platform/host/index.ts";
import { type Endpoint, type Endpoints, formatAddress } from "./endpoints.ts";
import { gatewayLimits } from "./limits.ts";

interface ForwarderDeps {
  readonly endpoints: Endpoints;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Connects each client to an endpoint, and passes bytes in both directions. */
export class Forwarder {
  readonly #deps: ForwarderDeps;
  readonly #guard: LogRateLimiter;
  readonly #clients = new Set<Socket>();

  constructor(deps: ForwarderDeps) {
    this.#deps = deps;
    this.#guard = new LogRateLimiter(deps.clock);
  }

  /** Takes over a client's socket, which must allow half-closed connections. */
  accept(client: Socket): void {
    if (this.#clients.size >= gatewayLimits.connectionsMax) {
      this.#warn("too many connections", { max: gatewayLimits.connectionsMax });
      client.destroy();
      return;
    }
    this.#clients.add(client);
    client.once("close", () => this.#clients.delete(client));
    // The "close" handler ends the other side.
    client.on("error", () => {});
    void this.#serve(client);
  }

  /** Resolves when all connections have ended; they are closed forcibly after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    const open = [...this.#clients];
    const cut = this.#deps.clock.after(graceMs, () => {
      for (const client of open) client.destroy();
    });
    await Promise.all(open.map((client) => client.destroyed || new Promise((end) => client.once("close", end))));
    cut.cancel();
  }

  async #serve(client: Socket): Promise<void> {
    const server = await this.#reach(client);
    if (server === undefined) client.destroy();
    else if (client.destroyed) server.destroy();
    else join(client, server, this.#deps.clock);
  }

  /** Connects to an endpoint. Returns undefined if none accepts a connection, or if the client has disconnected. */
  async #reach(client: Socket): Promise<Socket | undefined> {
    const { endpoints } = this.#deps;
    const tried = new Set<Endpoint>();
    const errors: string[] = [];
    while (!client.destroyed) {
      const endpoint = endpoints.next(tried);
      if (endpoint === undefined) {
        this.#warn("no endpoint accepts connections", { errors });
        return undefined;
      }
      tried.add(endpoint);
      try {
        const server = await dial(endpoint);
        endpoints.markActive(endpoint);
        return server;
      } catch (error) {
        const { message } = error as Error;
        errors.push(message);
        endpoints.failed(endpoint, message);
      }
    }
    return undefined;
  }

  #warn(message: string, fields: Record<string, number | string[]>): void {
    const held = this.#guard.admit(message);
    if (held !== undefined) this.#deps.logger.warn(message, { ...fields, "held-back": held });
  }
}

/** @throws {Error} that names the address */
export function dial(endpoint: Endpoint): Promise<Socket> {
  const { dialMaxMs, keepAliveIdleMs } = gatewayLimits;
  return new Promise((resolve, reject) => {
    const socket = connectTcp({
      host: endpoint.host,
      port: endpoint.port,
      allowHalfOpen: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: keepAliveIdleMs,
    });
    const timeout = setTimeout(
      () => socket.destroy(new Error(`connect ${formatAddress(endpoint)}: timed out`)),
      dialMaxMs,
    );
    socket.on("error", (error) => {
      clearTimeout(timeout);
      reject(error);
    });
    socket.once("connect", () => {
      clearTimeout(timeout);
      resolve(socket);
    });
  });
}

/** Either side may half-close. If one side is lost, the other is closed too. */
export function join(client: Socket, server: Socket, clock: Clock): void {
  let timeout: Timer | undefined;
  const end = (): void => {
    timeout?.cancel();
    client.destroy();
    server.destroy();
  };
  const onHalfClosed = (): void => {
    timeout ??= clock.after(gatewayLimits.halfClosedMaxMs, end);
  };
  for (const [from, to] of [
    [client, server],
    [server, client],
  ] as const) {
    from.pipe(to);
    from.once("end", onHalfClosed);
    from.once("close", () => {
      // After a clean close, the other socket stays open to flush its buffered data.
      const isClean = from.errored === null && from.readableEnded && from.writableFinished;
      if (!isClean || to.destroyed) end();
    });
  }
}
