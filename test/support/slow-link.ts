// A connection between a client and a server with limited bandwidth and a delay.
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import type { TestContext } from "node:test";

export interface LineOptions {
  /** In each direction, for all connections together. */
  readonly megabitsPerSecond: number;
  readonly delayMs: number;
}

/** Limit for data in transit in one direction of a connection; beyond it, the sender waits, as with TCP. */
const inFlightBytesMax = 64 * 1024;

/** @returns the `host:port` that leads to `endpoint` */
export async function slowLink(t: TestContext, endpoint: string, options: LineOptions): Promise<string> {
  const [host, port] = endpoint.split(":");
  const sockets = new Set<Socket>();
  const up = new Direction(options);
  const down = new Direction(options);
  const listener = createServer((client) => {
    const server = connect(Number(port), host);
    for (const socket of [client, server]) {
      sockets.add(socket);
      socket.on("error", () => socket.destroy());
    }
    up.carry(client, server);
    down.carry(server, client);
  });
  listener.listen(0, "127.0.0.1");
  await once(listener, "listening");
  t.after(() => {
    listener.close();
    for (const socket of sockets) socket.destroy();
  });
  const address = listener.address();
  if (address === null || typeof address === "string") throw new Error("no port was given");
  return `127.0.0.1:${address.port}`;
}

class Direction {
  readonly #bytesPerMs: number;
  readonly #delayMs: number;
  /** Until then, the line is busy with earlier data. */
  #busyUntilMs = 0;

  constructor({ megabitsPerSecond, delayMs }: LineOptions) {
    this.#bytesPerMs = (megabitsPerSecond * 1e6) / 8 / 1_000;
    this.#delayMs = delayMs;
  }

  carry(from: Socket, to: Socket): void {
    let inFlightBytes = 0;
    // Timers of different lengths may fire out of order, so each takes the first data in the queue.
    const onTheWay: (() => void)[] = [];
    const arrive = (run: () => void, bytes = 0): void => {
      const nowMs = performance.now();
      this.#busyUntilMs = Math.max(nowMs, this.#busyUntilMs) + bytes / this.#bytesPerMs;
      onTheWay.push(run);
      setTimeout(() => onTheWay.shift()?.(), this.#busyUntilMs + this.#delayMs - nowMs);
    };
    from.on("data", (chunk: Buffer) => {
      inFlightBytes += chunk.length;
      if (inFlightBytes >= inFlightBytesMax) from.pause();
      arrive(() => {
        to.write(chunk);
        inFlightBytes -= chunk.length;
        from.resume();
      }, chunk.length);
    });
    from.on("close", () => arrive(() => to.destroy()));
  }
}
