import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import type { TestContext } from "node:test";

interface CuttingProxyOptions {
  /** Forwards this many bytes to a client, then nothing more, without closing the connection. @default all */
  readonly bytesMax?: number;
}

/** Forwards connections to a server, and cuts them when the test wants it. */
export class CuttingProxy {
  cuts = 0;
  /** Number of connections made by clients. */
  accepted = 0;
  /** Resets new connections, as if no server listened. */
  refuses = false;
  readonly #server: Server;
  readonly #pairs = new Set<readonly Socket[]>();
  /** Target of new connections; may be changed to another server with the same data. */
  target: string;

  private constructor(target: string, { bytesMax = Number.POSITIVE_INFINITY }: CuttingProxyOptions) {
    this.target = target;
    this.#server = createServer((inner) => {
      if (this.refuses) {
        inner.resetAndDestroy();
        return;
      }
      this.accepted += 1;
      const [host, port] = this.target.split(":");
      const outer = connect(Number(port), host);
      const pair = [inner, outer];
      this.#pairs.add(pair);
      for (const socket of pair) {
        socket.on("error", () => {});
        socket.on("close", () => {
          this.#pairs.delete(pair);
          for (const other of pair) other.destroy();
        });
      }
      inner.pipe(outer).pipe(inner);
      outer.on("data", () => {
        if (outer.bytesRead >= bytesMax) outer.unpipe(inner).pause();
      });
    });
  }

  static async start(t: TestContext, target: string, options: CuttingProxyOptions = {}): Promise<CuttingProxy> {
    const proxy = new CuttingProxy(target, options);
    proxy.#server.listen(0, "127.0.0.1");
    await once(proxy.#server, "listening");
    t.after(() => {
      proxy.#server.close();
      proxy.cut();
    });
    return proxy;
  }

  get endpoint(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Stops forwarding in both directions, without closing connections. */
  stall(): void {
    for (const [inner, outer] of this.#pairs) {
      inner!.unpipe(outer).pause();
      outer!.unpipe(inner).pause();
    }
  }

  /** Closes all connections, losing data in transit. */
  cut(): void {
    this.cuts += 1;
    for (const pair of this.#pairs) for (const socket of pair) socket.resetAndDestroy();
  }
}
