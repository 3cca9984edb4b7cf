import { readFileSync } from "node:fs";
import { get, type RequestOptions } from "node:https";
import type { ClientTls } from "./etcd-client.ts";

/** A server under test may be slow, never stuck. */
const responseWithinMs = 10_000;

interface GetOptions {
  /** For https URLs. */
  readonly tls?: ClientTls | undefined;
  readonly headers?: Record<string, string>;
  /** @default 10000 */
  readonly withinMs?: number;
}

interface TextResponse {
  readonly status: number;
  readonly body: string;
}

/** Sends a request over HTTP/1.1; undefined without a response. */
export async function getText(
  url: string,
  { tls, headers = {}, withinMs = responseWithinMs }: GetOptions = {},
): Promise<TextResponse | undefined> {
  const signal = AbortSignal.timeout(withinMs);
  try {
    if (tls !== undefined) return await getSecurely(url, tls, { signal, headers });
    const response = await fetch(url, { signal, headers });
    return { status: response.status, body: await response.text() };
  } catch {
    return undefined;
  }
}

function getSecurely(url: string, tls: ClientTls, options: RequestOptions): Promise<TextResponse> {
  const [ca, cert, key] = [tls.caFile, tls.cert, tls.key].map((file) => readFileSync(file));
  return new Promise((resolve, reject) => {
    const request = get(url, { ca, cert, key, ...options, agent: false }, (response) => {
      response.toArray().then((parts) => {
        resolve({ status: response.statusCode!, body: parts.join("") });
      }, reject);
    });
    request.on("error", reject);
  });
}
