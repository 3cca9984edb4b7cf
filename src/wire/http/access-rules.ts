// --cors and --host-whitelist: what browsers may do with the plain HTTP endpoints, and which Host header values are
// accepted.

import { stripPort } from "../../platform/address/index.ts";
import type { HttpHandler, HttpRequest, HttpResponse } from "./http-handler.ts";

export interface AccessRules {
  /** `--cors`: allowed origins; "*" allows all. */
  readonly corsOrigins: readonly string[];
  /** `--host-whitelist`: host names accepted over plain HTTP; "*" allows all. */
  readonly hosts: readonly string[];
}

export function withAccessRules(rules: AccessRules, handler: HttpHandler): HttpHandler {
  return async (request) => {
    const cors = corsHeaders(rules, request.headers.get("origin"));
    const isPreflight = request.method === "OPTIONS";
    const response = hostRejection(rules, request) ?? (isPreflight ? preflightResponse : await handler(request));
    return { ...response, headers: { ...response.headers, ...cors } };
  };
}

/** The response to a CORS preflight request. Only the headers matter. */
export const preflightResponse: HttpResponse = { status: 200, headers: {}, body: "" };

/** Prevents web pages from talking to the member through a name that resolves to it (DNS rebinding). */
export function hostRejection(
  { hosts }: Pick<AccessRules, "hosts">,
  { host, isTls }: Pick<HttpRequest, "host" | "isTls">,
): HttpResponse | undefined {
  const name = stripPort(host);
  if (isTls || hosts.includes("*") || hosts.includes(name)) return undefined;
  return {
    status: 421,
    headers: { "Content-Type": "text/plain; charset=utf-8" },
    body: `Request rejected: host ${JSON.stringify(name)} is not in --host-whitelist (${hosts.join(",")}). Use a listed host name, or add this one to the list.\n`,
  };
}

/** @param origin - the request's Origin header, if it has one */
export function corsHeaders(
  rules: Pick<AccessRules, "corsOrigins">,
  origin: string | undefined,
): Record<string, string> {
  const allowed = {
    "Access-Control-Allow-Methods": "POST, GET, OPTIONS, PUT, DELETE",
    "Access-Control-Allow-Headers": "accept, content-type, authorization",
  };
  if (rules.corsOrigins.includes("*")) return { ...allowed, "Access-Control-Allow-Origin": "*" };
  if (origin === undefined || !rules.corsOrigins.includes(origin)) return {};
  return { ...allowed, "Access-Control-Allow-Origin": origin };
}

/** Browsers send `Origin` with every POST and websocket, also to the page's own origin. Pages cannot remove either. */
export const browserFields: readonly string[] = ["origin", "sec-fetch-site"];
