// The console's paths below /console, for a member and for `etcdctl console`.

import { isUtf8 } from "node:buffer";
import { errorMessage } from "../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import {
  errorResponse,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  methodNotAllowed,
} from "../../wire/http/index.ts";
import type {
  ConsoleBackups,
  ConsoleCertificates,
  ConsoleFindings,
  ConsoleHealth,
  ConsoleHost,
  ConsoleLeases,
  ConsoleLeasesRequest,
  ConsoleMembers,
  ConsoleProxies,
  ConsoleWriters,
  ConsoleWritersRequest,
} from "../contract.ts";
import { type PageFiles, pageHeaders } from "./page-files.ts";
import { checkRequestOrigin } from "./same-site.ts";

/** The caller: the page, on behalf of a user who may have logged in. */
export interface Visitor {
  /** The token of a login in the page. */
  readonly token: string | undefined;
  readonly request: HttpRequest;
}

/** Handlers for the page's queries. Absent ones are unsupported here; `host` says why. */
export interface ConsoleApi {
  host(visitor: Visitor): Promise<ConsoleHost>;
  leases(visitor: Visitor, request: ConsoleLeasesRequest): Promise<ConsoleLeases>;
  members?(visitor: Visitor): Promise<ConsoleMembers>;
  doctor?(visitor: Visitor): Promise<ConsoleFindings>;
  certificates?(visitor: Visitor): Promise<ConsoleCertificates>;
  health?(): Promise<ConsoleHealth>;
  proxies?(visitor: Visitor): Promise<ConsoleProxies<Date>>;
  backups?(visitor: Visitor): Promise<ConsoleBackups>;
  writers?(visitor: Visitor, request: ConsoleWritersRequest): Promise<ConsoleWriters>;
  /** The API as JSON, handled by this member. @throws {StatusError} if it cannot be reached */
  member(id: bigint, visitor: Visitor): Promise<HttpHandler>;
}

interface ConsoleOptions {
  readonly files: PageFiles;
  readonly api: ConsoleApi;
}

type QueryHandler = (visitor: Visitor, request: unknown) => Promise<unknown>;

export function consoleHandler({ files, api }: ConsoleOptions): HttpHandler {
  return async (request) => {
    const { path } = request;
    if (path === "/console") return pageRedirect;
    const name = path.slice("/console/".length);
    if (!name.startsWith("api/")) return files.serve(name, request);
    const reason = checkRequestOrigin(request);
    if (reason !== undefined) return forbidden(reason);
    try {
      return withSecurityHeaders(await route(api, name.slice("api/".length), request));
    } catch (error) {
      return withSecurityHeaders(errorResponse(toStatus(error)));
    }
  };
}

/** The location is relative, so that it also works behind a reverse proxy that adds a path prefix. */
const pageRedirect: HttpResponse = { status: 307, headers: { Location: "console/" }, body: "" };

export function forbidden(reason: string): HttpResponse {
  return withSecurityHeaders(errorResponse({ code: StatusCode.permissionDenied, message: `forbidden: ${reason}` }));
}

/** Adds headers that stop browsers from caching a response or rendering it as a page. */
export function withSecurityHeaders(response: HttpResponse): HttpResponse {
  const always = { ...pageHeaders, "Cache-Control": "no-store" };
  return { ...response, headers: { ...response.headers, ...always } };
}

async function route(api: ConsoleApi, name: string, request: HttpRequest): Promise<HttpResponse> {
  const visitor = { token: request.headers.get("authorization"), request };
  const [, id, path] = /^member\/(\d{1,20})\/(.+)$/.exec(name) ?? [];
  if (id !== undefined) {
    const gateway = await api.member(BigInt(id), visitor);
    return gateway({ ...request, path: `/v3/${path}` });
  }
  const handlers: Readonly<Record<string, readonly [method: string, QueryHandler | undefined]>> = {
    host: ["GET", api.host],
    members: ["GET", api.members],
    certificates: ["GET", api.certificates],
    health: ["GET", api.health],
    proxies: ["GET", api.proxies],
    backups: ["GET", api.backups],
    leases: ["POST", api.leases as QueryHandler],
    doctor: ["POST", api.doctor],
    writers: ["POST", api.writers as QueryHandler | undefined],
  };
  if (!Object.hasOwn(handlers, name)) throw new StatusError(StatusCode.notFound, "Not Found");
  const [method, handler] = handlers[name]!;
  if (request.method !== method) return methodNotAllowed(method);
  if (handler === undefined) {
    const { unanswered } = await api.host(visitor);
    const reason = unanswered[name as keyof typeof unanswered];
    throw new StatusError(StatusCode.unimplemented, reason ?? "not supported by this host");
  }
  const sent = method === "POST" ? await readJson(request) : undefined;
  const body = JSON.stringify(await handler.call(api, visitor, sent));
  return { status: 200, headers: { "Content-Type": "application/json" }, body };
}

/** This limit is far above the largest valid request, which is a list of revisions. */
const requestBytesMax = 1024 * 1024;

/** @throws {StatusError} */
async function readJson({ body }: HttpRequest): Promise<unknown> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of body as AsyncIterable<Buffer>) {
    pieces.push(piece);
    bytes += piece.length;
    if (bytes > requestBytesMax) {
      const text = `the request has more than ${requestBytesMax} bytes`;
      throw new StatusError(StatusCode.resourceExhausted, text);
    }
  }
  const json = Buffer.concat(pieces);
  if (!isUtf8(json)) throw new StatusError(StatusCode.invalidArgument, "the request is not UTF-8");
  try {
    return JSON.parse(json.toString() || "{}");
  } catch (error) {
    throw new StatusError(StatusCode.invalidArgument, errorMessage(error));
  }
}

/** RPC errors have a gRPC code; other errors do not. */
function toStatus(error: unknown): { readonly code: StatusCode; readonly message: string } {
  const { code, message } = error as { readonly code?: unknown; readonly message: string };
  const isCall = typeof code === "number";
  return { code: isCall ? (code as StatusCode) : StatusCode.unknown, message };
}
