// Decides whether a browser's request may run. Any web page can make a browser send requests to localhost, to the local
// network, or with an installed client certificate, and CORS headers only hide the response. Every port of a member or
// proxy therefore calls `browserRejection` before it routes a plain HTTP request.
import { isIP } from "node:net";
import { stripPort } from "../../platform/address/index.ts";

export interface BrowserRules {
  /** `--cors`: the origins whose pages may send requests; "*" allows all. */
  readonly corsOrigins: readonly string[];
  /** The server's names in lower case, besides IP addresses and localhost; "*" allows all. */
  readonly hostNames: readonly string[];
  /** The setting that adds a name, if there is one. */
  readonly hostSetting?: string;
}

/** The rules of a port without settings. */
export const noForeignPages: BrowserRules = { corsOrigins: [], hostNames: [] };

export interface BrowserRequest {
  readonly method: string;
  /** Looks up a header by its lower-case name. */
  readonly headers: { get(name: string): string | undefined };
  readonly host: string;
  readonly isTls: boolean;
}

/** Browsers send `Origin` with every POST and websocket, also to the page's own origin. Pages cannot remove either. */
export const browserFields: readonly string[] = ["origin", "sec-fetch-site"];

/** A proxy adds this header to a request that its own rules allow. Pages cannot set a header that begins with Sec-. */
export const browserCheckedField = "sec-etcd-browser-checked";

/** Returns the status and text with which the request is rejected, or undefined if it may run. */
export function browserRejection(
  { corsOrigins, hostNames, hostSetting }: BrowserRules,
  request: BrowserRequest,
): { readonly status: number; readonly message: string } | undefined {
  const { headers, host, isTls } = request;
  if (!isFromBrowser(headers) || headers.get(browserCheckedField) !== undefined) return undefined;
  const origin = headers.get("origin");
  if (corsOrigins.includes("*") || (origin !== undefined && corsOrigins.includes(origin))) return undefined;
  // With TLS, the certificate has shown that the name is the server's.
  if (!isTls && !isKnownHost(host, hostNames)) {
    const name = JSON.stringify(stripPort(host));
    const remedy = hostSetting === undefined ? "use an IP address" : `use an IP address, or add it to ${hostSetting}`;
    return {
      status: 421,
      message: `Request rejected: it comes from a browser, and ${name} is not a name of this server; ${remedy}`,
    };
  }
  if (isSameOrigin(request) || isNavigation(request)) return undefined;
  const page = origin === undefined ? "another site" : `the origin ${JSON.stringify(origin)}`;
  return { status: 403, message: `Request rejected: it comes from a page of ${page}, which --cors does not allow` };
}

/**
 * A page's GET over plain HTTP has none of `browserFields`. It has `Accept-Language`, which a page can change but not
 * remove. Node's fetch sends that too, but with `Sec-Fetch-Mode`, which browsers send only beside `Sec-Fetch-Site`.
 */
export function isFromBrowser(headers: BrowserRequest["headers"]): boolean {
  if (browserFields.some((name) => headers.get(name) !== undefined)) return true;
  if (headers.get("user-agent")?.includes("Gecko") === true) return true;
  return headers.get("accept-language") !== undefined && headers.get("sec-fetch-mode") === undefined;
}

/** Any other name may be that of a foreign page, whose DNS record now points to this server (DNS rebinding). */
export function isKnownHost(host: string, names: readonly string[]): boolean {
  const name = stripPort(host).toLowerCase();
  return isIP(name) > 0 || name === "localhost" || names.includes(name) || names.includes("*");
}

/**
 * Browsers send `Sec-Fetch-Site` only to localhost and over TLS. It stays correct behind a reverse proxy, where the
 * host may differ. Some websocket libraries send the server's address as `Origin`, with any scheme or none.
 */
export function isSameOrigin({ headers, host, isTls }: BrowserRequest): boolean {
  const site = headers.get("sec-fetch-site");
  if (site !== undefined) return site === "same-origin" || site === "none";
  const origin = headers.get("origin")?.toLowerCase();
  if (origin === undefined) return true;
  const address = origin.replace(/^\w+:\/\//, "").replace(/\/$/, "");
  // Without ports, the page is from port 80 and the request is for port 443.
  if (isTls && origin.startsWith("http:") && !/:\d+$/.test(address)) return false;
  return address === host.toLowerCase();
}

/** A followed link shows its response to the user, and not to the page that has the link. */
function isNavigation({ method, headers }: BrowserRequest): boolean {
  return method === "GET" && headers.get("sec-fetch-dest") === "document";
}
