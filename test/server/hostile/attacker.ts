// A hostile client: sends HTTP/2 frames, valid or not, on its own TCP connection.
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { RawClient } from "../../../src/wire/http2/testing/raw-client.ts";

export { Flag, FrameType, frame, uint32Bytes } from "../../../src/wire/http2/testing/raw-client.ts";

const responseWithinMs = 60_000;

export class Attacker {
  /** Sends what is written here to the server, and keeps the server's responses. */
  readonly http2: RawClient;
  readonly #socket: Socket;
  readonly #gone: Promise<void>;

  private constructor(socket: Socket) {
    this.http2 = new RawClient();
    this.#socket = socket;
    socket.setNoDelay(true);
    // A server that closes the connection during a flood resets it: not a failure of the test.
    socket.on("error", () => undefined);
    this.http2.serverSide.on("error", () => undefined);
    socket.pipe(this.http2.serverSide).pipe(socket);
    this.#gone = new Promise((resolve) => socket.once("close", () => resolve()));
  }

  static async connect(endpoint: string): Promise<Attacker> {
    const [host, port] = endpoint.split(":");
    const socket = connect({ host: host!, port: Number(port) });
    await once(socket, "connect");
    return new Attacker(socket);
  }

  /** Writes anything but HTTP/2, only to a new connection, as it would overtake earlier writes. */
  writeRaw(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  /** Leaves the server's responses unread in the kernel. */
  stopReading(): void {
    this.#socket.unpipe();
    this.#socket.pause();
  }

  /** Resolves when the server has closed the connection. */
  gone(): Promise<void> {
    return within(this.#gone, "the connection is still open");
  }

  /** The error code with which the server closed the connection. */
  async goAwayCode(): Promise<number> {
    const { code } = await within(this.http2.goAway(), "no GOAWAY");
    return code;
  }

  hangUp(): void {
    this.http2.hangUp();
    this.#socket.destroy();
  }
}

async function within<T>(promise: Promise<T>, otherwise: string, limitMs = responseWithinMs): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${otherwise} after ${limitMs} ms`)), limitMs);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
