// Distinguishes the console's own requests from cross-site requests.
import { isIP } from "node:net";
import { stripPort } from "../../platform/address/index.ts";
import type { HttpRequest } from "../../wire/http/index.ts";
import { consoleHeader } from "../contract.ts";

const headerName = consoleHeader.toLowerCase();

/** Why the request is rejected; undefined if it comes from the page. */
export function checkRequestOrigin(request: HttpRequest): string | undefined {
  const { headers, method } = request;
  if (!isSameOrigin(request)) return "the request comes from another site";
  if (headers.get(headerName) === undefined) return `missing the header ${consoleHeader}: page`;
  if (method === "POST" && !/^application\/json\b/i.test(headers.get("content-type") ?? "")) {
    return "missing the header Content-Type: application/json";
  }
  return undefined;
}

/** Websockets cannot carry custom headers, but browsers always send their origin. */
export function checkWebsocketOrigin(request: HttpRequest): string | undefined {
  const hasOrigin = request.headers.has("origin") || request.headers.has("sec-fetch-site");
  return hasOrigin && isSameOrigin(request) ? undefined : "the websocket comes from another site";
}

/**
 * Browsers send `Sec-Fetch-Site` only to localhost and over TLS. It stays correct behind a reverse proxy, where the
 * host may differ.
 */
function isSameOrigin({ headers, host }: HttpRequest): boolean {
  const site = headers.get("sec-fetch-site");
  if (site !== undefined) return site === "same-origin" || site === "none";
  const origin = headers.get("origin");
  return origin === undefined || parseHost(origin) === host.toLowerCase();
}

function parseHost(origin: string): string | undefined {
  return URL.canParse(origin) ? new URL(origin).host : undefined;
}

/**
 * Whether this `Host` is allowed: an IP address or a known name. Otherwise an attacker could point a name at this
 * machine and make their pages same-origin (DNS rebinding).
 */
export function isKnownHost(host: string, names: readonly string[]): boolean {
  const name = stripPort(host).toLowerCase();
  return isIP(name) > 0 || name === "localhost" || names.includes(name);
}
