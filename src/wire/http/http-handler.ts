import type { Readable } from "node:stream";
import { EtcdError, type Reservation } from "../../platform/base/index.ts";
import { StatusError } from "../grpc/index.ts";
import type { Peer } from "../http2/index.ts";
import type { BrowserRules } from "./browser-rules.ts";

/** A plain HTTP request, over HTTP/1.1 or HTTP/2. */
export interface HttpRequest {
  readonly method: string;
  /** The path without the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The query as sent, without the question mark. */
  readonly rawQuery: string;
  /** The header names are in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  /** The `Host` header or `:authority`, port included. */
  readonly host: string;
  readonly isTls: boolean;
  readonly peer: Peer;
  /** Chunks are Buffers. Handlers may leave it unread. */
  readonly body: Readable;
  /** The handler reserves memory here for what it keeps. It is released when the response is sent or dropped. */
  readonly memory: Reservation;
  /** The request represents an accepted websocket. Most of its headers are dropped. */
  readonly isWebsocket?: boolean;
  /** `listener` runs once if the client disconnects before the response is complete. */
  onGone(listener: () => void): void;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** A streamed body comes in pieces. */
  readonly body: string | Buffer | AsyncIterable<string | Buffer>;
  /** The streamed body has one message per line: see `wholeLines`. */
  readonly hasLines?: boolean;
  /** Frees what the body holds. Called once the response is sent or dropped, even if the body was never read. */
  readonly release?: () => void;
}

export type HttpHandler = (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

/** The plain HTTP side of a port. */
export interface HttpEndpoints {
  readonly handle: HttpHandler;
  /** The server applies these before `handle` and `acceptsWebsocket`. @default `noForeignPages` */
  readonly browsers?: BrowserRules;
  /**
   * Whether the path accepts websockets. Their messages form the body, and each line of the response becomes a message.
   */
  acceptsWebsocket(request: HttpRequest): boolean;
}

export function isWhole(body: HttpResponse["body"]): body is string | Buffer {
  return typeof body === "string" || Buffer.isBuffer(body);
}

/** The client has disconnected before the end of its request, so reading the body fails. */
export function isAborted(body: Readable): boolean {
  return body.destroyed && !body.readableEnded;
}

/**
 * Whether this is an expected failure of a call, such as a compaction, and not a bug. After the response's head has
 * been sent, the client can only be told of it by aborting the response.
 */
export function isCallError(error: unknown): boolean {
  return error instanceof EtcdError || error instanceof StatusError;
}

export function textResponse(status: number, body: string): HttpResponse {
  return {
    status,
    headers: { "Content-Type": "text/plain; charset=utf-8", "X-Content-Type-Options": "nosniff" },
    body,
  };
}

export function jsonResponse(status: number, value: unknown): HttpResponse {
  return { status, headers: { "Content-Type": "application/json" }, body: JSON.stringify(value) };
}

export const notFound: HttpResponse = textResponse(404, "404 page not found\n");

export function methodNotAllowed(allowed: string): HttpResponse {
  const response = textResponse(405, "Method Not Allowed\n");
  return { ...response, headers: { ...response.headers, Allow: allowed } };
}

const htmlEntities: Readonly<Record<string, string>> = { "&": "amp", "<": "lt", ">": "gt", '"': "#34", "'": "#39" };

/** Like Go's http.Redirect. */
export function redirectResponse(
  status: 301 | 307,
  { method, target }: { method: string; target: string },
): HttpResponse {
  if (method !== "GET" && method !== "HEAD") return { status, headers: { Location: target }, body: "" };
  const href = target.replace(/[&<>"']/g, (character) => `&${htmlEntities[character]};`);
  return {
    status,
    headers: { "Content-Type": "text/html; charset=utf-8", Location: target },
    body: `<a href="${href}">${status === 301 ? "Moved Permanently" : "Temporary Redirect"}</a>.\n\n`,
  };
}
