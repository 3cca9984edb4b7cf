// HTTP/1.1 GET at a client or peer endpoint, for `/metrics`, `/version` and the like.

import type { X509Certificate } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import { timerDelayMsMax } from "../../platform/base/long-timer.ts";
import { createPlainAgent, createTlsAgent, findHttpProxy } from "../../platform/dial/index.ts";
import type { VerifiedPeer } from "../../platform/x509/index.ts";
import { tlsFor } from "./client-options.ts";
import { type Endpoint, formatAuthority } from "./endpoint.ts";
import { connectEndpointTls } from "./tls-connect.ts";
import type { TlsMaterial } from "./tls-files.ts";

export interface HttpGetOptions {
  readonly path: string;
  /** Used if the scheme of the endpoint allows TLS. */
  readonly tls: TlsMaterial | undefined;
  /** The timeout for the whole request, including the response body. */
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

/**
 * Sends a GET request on a new connection.
 * @throws {Error} without a complete response, or if its body exceeds the limit
 */
export async function httpGet(endpoint: Endpoint, options: HttpGetOptions): Promise<HttpGetResponse> {
  const signal = AbortSignal.timeout(Math.min(Math.ceil(options.timeoutMs), timerDelayMsMax));
  const { response, certificate } = await httpGetStream(endpoint, { path: options.path, tls: options.tls, signal });
  return { ...(await readResponse(response, options.bodyBytesMax)), certificate };
}

interface HttpStreamOptions extends Pick<HttpGetOptions, "path" | "tls"> {
  readonly headers?: Readonly<Record<string, string>>;
  /** Aborts the request, even while the body is being read. */
  readonly signal: AbortSignal;
  /** Timeout for a server that sends nothing. @default none */
  readonly silenceMsMax?: number;
}

/** Like `httpGet`, but the caller reads the body, or destroys the response. @throws {Error} without a response */
export async function httpGetStream(
  endpoint: Endpoint,
  options: HttpStreamOptions,
): Promise<{ readonly response: IncomingMessage; readonly certificate: X509Certificate | undefined }> {
  const tls = tlsFor(endpoint, options.tls);
  const protocol = tls === undefined ? "http:" : "https:";
  const url = `${protocol}//${formatAuthority(endpoint)}`;
  const proxy = endpoint.kind === "tcp" && URL.canParse(url) ? findHttpProxy(new URL(url), process.env) : undefined;
  let verified: X509Certificate | undefined;
  const admit = ({ presented }: VerifiedPeer): void => {
    verified = presented[0]!.x509;
  };
  const agent =
    tls === undefined
      ? createPlainAgent({}, proxy)
      : createTlsAgent(
          {},
          {
            findProxy: () => proxy,
            connect: ({ servername: _, ...place }) => connectEndpointTls(place, { endpoint, tls, admit }),
          },
        );
  const request = {
    ...(endpoint.kind === "unix" ? { socketPath: endpoint.path } : { host: endpoint.host, port: endpoint.port }),
    protocol,
    agent,
    path: options.path,
    headers: { ...options.headers, host: formatAuthority(endpoint) },
    signal: options.signal,
  };
  const { get } = await import("node:http");
  return new Promise((resolve, reject) => {
    const sent = get(request, (response) => {
      const certificate = verified ?? (response.socket as Partial<TLSSocket>).getPeerX509Certificate?.();
      resolve({ response, certificate });
    }).on("error", reject);
    const { silenceMsMax } = options;
    if (silenceMsMax === undefined) return;
    sent.setTimeout(silenceMsMax, () => sent.destroy(new Error(`no data for ${silenceMsMax / 1_000} s`)));
  });
}

async function readResponse(
  response: IncomingMessage,
  bodyBytesMax: number,
): Promise<Omit<HttpGetResponse, "certificate">> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bodyBytesMax) throw new Error(`the response has more than ${bodyBytesMax} bytes`);
    chunks.push(chunk);
  }
  const { statusCode: status = 0, headers } = response;
  return { status, headers, text: Buffer.concat(chunks).toString() };
}
