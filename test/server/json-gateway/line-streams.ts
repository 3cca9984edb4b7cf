// Streams of the gateway as clients have them: requests go in one after the other, and lines come out.
import { type ClientRequest, request } from "node:http";

const lineWithinMs = 20_000;

export interface LineStream {
  send(message: unknown): void;
  /** There are no more requests. */
  finish(): void;
  /** The next line; undefined after the last one. */
  next(): Promise<string | undefined>;
  close(): void;
}

/** Received lines, and the reader that waits for them. */
class Lines {
  #text = "";
  #isOver = false;
  #wake: (() => void) | undefined;

  add(text: string): void {
    this.#text += text;
    this.#wake?.();
  }

  end(): void {
    this.#isOver = true;
    this.#wake?.();
  }

  async next(): Promise<string | undefined> {
    const deadlineMs = performance.now() + lineWithinMs;
    for (;;) {
      const end = this.#text.indexOf("\n");
      if (end >= 0) {
        const line = this.#text.slice(0, end);
        this.#text = this.#text.slice(end + 1);
        return line;
      }
      if (this.#isOver) return this.#text === "" ? undefined : this.#text;
      const leftMs = deadlineMs - performance.now();
      if (leftMs <= 0) throw new Error(`no line within ${lineWithinMs} ms; there is ${this.#text}`);
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, leftMs);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }
}

/** Over HTTP/1.1, both ways in chunks. */
export function chunkedStream(endpoint: string, path: string): LineStream {
  const lines = new Lines();
  const sending: ClientRequest = request(`http://${endpoint}${path}`, { method: "POST" }, (response) => {
    response.setEncoding("utf8");
    response.on("data", (text: string) => lines.add(text));
    response.once("close", () => lines.end());
    response.on("error", () => undefined);
  });
  sending.on("error", () => lines.end());
  return {
    send: (message) => void sending.write(`${JSON.stringify(message)}\n`),
    finish: () => void sending.end(),
    next: () => lines.next(),
    close: () => void sending.destroy(),
  };
}

/** Over a websocket. A message of the server is a line. */
export async function websocketStream(
  endpoint: string,
  path: string,
  protocols: readonly string[] = [],
): Promise<LineStream> {
  const lines = new Lines();
  const socket = new WebSocket(`ws://${endpoint}${path}`, [...protocols]);
  socket.addEventListener("message", ({ data }) => lines.add(`${data}\n`));
  socket.addEventListener("close", () => lines.end());
  await new Promise<void>((resolve, reject) => {
    socket.addEventListener("open", () => resolve());
    socket.addEventListener("error", () => reject(new Error(`no websocket at ${path}`)));
  });
  return {
    send: (message) => socket.send(JSON.stringify(message)),
    finish: () => undefined,
    next: () => lines.next(),
    close: () => socket.close(),
  };
}
