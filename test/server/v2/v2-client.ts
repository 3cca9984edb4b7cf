// Requests to the v2 API of either server, exactly as written: nothing is escaped, cleaned or followed.
import { Agent, request as httpRequest, type IncomingMessage } from "node:http";

export interface V2Request {
  readonly method: string;
  /** With the query. */
  readonly path: string;
  /** As a form, unless the headers say otherwise. */
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface V2Response {
  readonly status: number;
  /** Those that the v2 API sets. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

const responseWithinMs = 20_000;
const agent = new Agent({ keepAlive: true });
const comparedHeaders = new Set([
  "content-type",
  "location",
  "allow",
  "x-content-type-options",
  "x-etcd-index",
  "x-etcd-cluster-id",
  "x-raft-index",
  "x-raft-term",
]);
const formHeaders = { "Content-Type": "application/x-www-form-urlencoded" };

/** Resolves when the headers have arrived. */
export function openV2(endpoint: string, { method, path, body, headers }: V2Request): Promise<IncomingMessage> {
  const [host, port] = endpoint.split(":");
  return new Promise((resolve, reject) => {
    const sent = { ...(body !== undefined && formHeaders), ...headers };
    const request = httpRequest({ host, port, method, path, headers: sent, agent }, resolve);
    request.on("error", reject);
    request.setTimeout(responseWithinMs, () => request.destroy(new Error(`no response to ${path}`)));
    request.end(body);
  });
}

export function headersOf({ headers }: IncomingMessage): V2Response["headers"] {
  const compared = Object.entries(headers).filter(([name]) => comparedHeaders.has(name));
  return Object.fromEntries(compared.map(([name, value]) => [name, String(value)]).sort());
}

export async function requestV2(endpoint: string, request: V2Request): Promise<V2Response> {
  return readV2(await openV2(endpoint, request));
}

export async function readV2(response: IncomingMessage): Promise<V2Response> {
  let body = "";
  response.setEncoding("utf8");
  for await (const chunk of response) body += chunk;
  return { status: response.statusCode!, headers: headersOf(response), body };
}
