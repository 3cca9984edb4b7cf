import type { Readable } from "node:stream";

/**
 * Returns the next chunk of a body, or undefined at its end. Most bodies have arrived before they are read, and an
 * async iterator would cost more than the rest of their decoding.
 * @throws {Error} if the body is destroyed before its end
 */
export async function readChunk(body: Readable): Promise<Buffer | undefined> {
  for (;;) {
    const chunk: Buffer | null = body.destroyed ? null : body.read();
    if (chunk !== null) return chunk;
    if (body.readableEnded) return undefined;
    if (body.destroyed) throw body.errored ?? new Error("the request was aborted");
    await whenChanged(body);
  }
}

/**
 * The server discards the rest of a body once the response has begun. A handler that reads on prevents that until it
 * calls the returned function: a stream does not flow while it has a "readable" listener.
 */
export function holdBody(body: Readable): () => void {
  const listener = (): void => {};
  body.on("readable", listener);
  return () => body.off("readable", listener);
}

const changes = ["readable", "end", "error", "close"];

function whenChanged(body: Readable): Promise<void> {
  return new Promise((resolve) => {
    const onChange = (): void => {
      for (const event of changes) body.off(event, onChange);
      resolve();
    };
    for (const event of changes) body.on(event, onChange);
  });
}
