// HTTP/1.1 GET at a client or peer endpoint, for `/metrics`, `/version` and the like.
import type { X509Certificate } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import { tlsFor } from "./client-options.ts";
import { type Endpoint, formatAuthority } from "./endpoint.ts";
import { tlsConnectOptions } from "./tls-connect.ts";
import type { TlsMaterial } from "./tls-files.ts";

export interface HttpGetOptions {
  readonly path: string;
  /** Used if the scheme of the endpoint allows TLS. */
  readonly tls: TlsMaterial | undefined;
  /** For the whole request, including the body. */
  readonly timeoutMs: number;
  readonly bodyBytesMax: number;
}

export interface HttpGetResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** The server's certificate; undefined without TLS. */
  readonly certificate: X509Certificate | undefined;
}

/** Uses a new connection. @throws {Error} without a complete response, or if its body exceeds the limit */
export async function httpGet(endpoint: Endpoint, options: HttpGetOptions): Promise<HttpGetResponse> {
  const tls = tlsFor(endpoint, options.tls);
  const { get } = await (tls === undefined ? import("node:http") : import("node:https"));
  const request = {
    ...(tls === undefined ? {} : tlsConnectOptions(endpoint, tls)),
    ...(endpoint.kind === "unix" ? { socketPath: endpoint.path } : { host: endpoint.host, port: endpoint.port }),
    path: options.path,
    headers: { host: formatAuthority(endpoint) },
    signal: AbortSignal.timeout(options.timeoutMs),
    agent: false,
  };
  return new Promise((resolve, reject) => {
    get(request, (response) => resolve(readResponse(response, options.bodyBytesMax))).on("error", reject);
  });
}

async function readResponse(response: IncomingMessage, bodyBytesMax: number): Promise<HttpGetResponse> {
  const certificate = (response.socket as Partial<TLSSocket>).getPeerX509Certificate?.();
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bodyBytesMax) throw new Error(`the response has more than ${bodyBytesMax} bytes`);
    chunks.push(chunk);
  }
  const { statusCode: status = 0, headers } = response;
  return { status, headers, text: Buffer.concat(chunks).toString(), certificate };
}
