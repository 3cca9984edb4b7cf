import type { PullSource } from "../../../wire/http2/index.ts";

/** The whole message, pulled in pieces of these sizes in rotation. */
export async function readSource(source: PullSource, sizes: readonly number[] = [16_384]): Promise<Buffer> {
  let ready = Promise.withResolvers<void>();
  source.onReady?.(() => ready.resolve());
  const parts: Buffer[] = [];
  for (let left = source.length; left > 0;) {
    ready = Promise.withResolvers();
    const part = source.pull(Math.min(left, sizes[parts.length % sizes.length]!));
    if (part === undefined) await ready.promise;
    else left -= parts[parts.push(part) - 1]!.length;
  }
  source.close?.();
  return Buffer.concat(parts);
}
