import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import { type Clock, errorMessage, type TlsReport, withTls } from "../../platform/base/index.ts";
import { exchange, type PeerRoutes, peerDialer } from "../peer/index.ts";

/** This limits the table to about 2 MiB. The address that connected least recently is dropped. */
const plainClientsMax = 16_384;
/** The timeout is below that of etcdctl's query. */
const probe = { method: "GET", headers: {}, timeoutMs: 2_000, responseBytesMax: 4_096, pool: "none" } as const;

/** Reports how far this member and its clients have moved to TLS. */
export class TlsReporter {
  readonly #listeners: TlsReport["listeners"];
  readonly #clock: Clock;
  readonly #plainClients = new Map<string, { connections: number; atMs: number }>();

  constructor(listeners: TlsReport["listeners"], clock: Clock) {
    [this.#listeners, this.#clock] = [listeners, clock];
  }

  recordClient(socket: Duplex & Partial<Pick<TLSSocket, "encrypted" | "remoteAddress">>): void {
    if (this.#listeners !== "both" || socket.encrypted || socket.remoteAddress === undefined) return;
    const clients = this.#plainClients;
    const client = clients.get(socket.remoteAddress) ?? { connections: 0, atMs: 0 };
    clients.delete(socket.remoteAddress);
    clients.set(socket.remoteAddress, client);
    if (clients.size > plainClientsMax) clients.delete(clients.keys().next().value!);
    const count = (change: number): void => {
      client.connections += change;
      client.atMs = this.#clock.monotonicMs();
    };
    count(1);
    socket.once("close", () => count(-1));
  }

  /** @param peerUrls - Those of the other members. */
  async report(peerUrls: readonly string[], routes: PeerRoutes): Promise<TlsReport> {
    const [listeners, clock] = [this.#listeners, this.#clock];
    const { dial, close } = peerDialer(routes);
    const urls = listeners === "both" ? peerUrls.map(withTls).filter((url) => url.startsWith("https:")) : [];
    const results = await Promise.allSettled(
      urls.map(async (url) => exchange({ dial, clock }, new URL("/version", url), probe)),
    );
    close();
    return {
      listeners,
      failures: results.flatMap((result) => (result.status === "rejected" ? errorMessage(result.reason) : [])),
      plainClients: [...this.#plainClients].map(([address, { connections, atMs }]) => {
        return { address, connections, agoMs: Math.round(clock.monotonicMs() - atMs) };
      }),
    };
  }
}
