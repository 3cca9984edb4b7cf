// Applies --cors and --host-whitelist to a client port: the CORS headers, and the Host check of upstream etcd.

import { type EtcdUrl, stripPort } from "../../platform/address/index.ts";
import type { BrowserRules } from "./browser-rules.ts";
import type { HttpHandler, HttpRequest, HttpResponse } from "./http-handler.ts";

export interface AccessRules extends BrowserRules {
  /** `--host-whitelist`: the only hosts accepted over plain HTTP, also from programs. Empty or "*" allows all. */
  readonly hosts: readonly string[];
}

interface AccessSettings {
  readonly cors: readonly string[];
  readonly hostWhitelist: readonly string[];
  readonly advertiseClientUrls: readonly EtcdUrl[];
  readonly listenClientUrls: readonly EtcdUrl[];
}

export function createAccessRules(settings: AccessSettings): AccessRules {
  const { cors, hostWhitelist, advertiseClientUrls, listenClientUrls } = settings;
  const own = [...advertiseClientUrls, ...listenClientUrls].flatMap((url) => (url.kind === "tcp" ? [url.host] : []));
  return {
    corsOrigins: cors,
    hosts: hostWhitelist,
    hostNames: [...own, ...hostWhitelist].map((name) => name.toLowerCase()),
    hostSetting: "--host-whitelist, with all other names and addresses that clients use",
  };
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

export function hostRejection(
  { hosts }: Pick<AccessRules, "hosts">,
  { host, isTls }: Pick<HttpRequest, "host" | "isTls">,
): HttpResponse | undefined {
  if (isTls || hosts.length === 0 || hosts.includes("*")) return undefined;
  const name = stripPort(host);
  if (hosts.includes(name)) return undefined;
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
