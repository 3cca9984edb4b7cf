// The body of a request that adds or changes a member, {"peerURLs":["http://10.0.0.4:2380"]}, with Go's error messages.
import { type HttpRequest, readBody } from "../../../../wire/http/index.ts";
import { jsonBytesMax } from "./limits.ts";

/** Why a body is not accepted. */
interface Rejection {
  readonly status: 400 | 415;
  readonly message: string;
}

export function formatRejection({ status, message }: Rejection): readonly [number, string] {
  return [status, message];
}

/** Returns the sorted URLs, or the reason why the request is rejected. */
export async function readPeerUrls(request: HttpRequest): Promise<string[] | Rejection> {
  const sent = request.headers.get("content-type") ?? "";
  const type = sent.includes(";") ? sent.split(";", 1)[0]!.toLowerCase().trim() : sent;
  if (type !== "application/json") {
    return { status: 415, message: `Bad Content-Type ${type}, accept application/json` };
  }
  const body = await readBody(request, jsonBytesMax);
  if (body === undefined) return { status: 400, message: "http: request body too large" };
  const urls = parseUrlList(body.toString());
  if (typeof urls === "string") return { status: 400, message: urls };
  const message = urls.length === 0 ? "no valid URLs given" : urls.map(validateUrl).find(Boolean);
  return message === undefined ? urls.sort() : { status: 400, message };
}

/** Returns the URLs, or an error message if the JSON is invalid. */
function parseUrlList(text: string): string[] | string {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    const first = text.trim()[0];
    if (first === undefined || /[[{"]/.test(first)) return "unexpected end of JSON input";
    return `invalid character '${first}' looking for beginning of value`;
  }
  const urls = (json as { readonly peerURLs?: unknown } | null)?.peerURLs ?? [];
  const isList = Array.isArray(urls);
  const wrong = isList ? urls.find((url) => typeof url !== "string") : urls;
  if (isList && wrong === undefined) return urls.map((url: string) => url.trim());
  const wanted = isList ? "string" : "[]string";
  return `json: cannot unmarshal ${describeJsonType(wrong)} into Go struct field .peerURLs of type ${wanted}`;
}

function describeJsonType(value: unknown): string {
  if (Array.isArray(value)) return "array";
  return typeof value === "boolean" ? "bool" : typeof value;
}

function validateUrl(url: string): string | undefined {
  const [, scheme = "", host = "", path = ""] = /^([a-z]+):\/\/([^/?#]*)([^?#]*)/i.exec(url) ?? [];
  if (/^unixs?$/i.test(scheme)) return undefined;
  if (!/^https?$/i.test(scheme)) return `URL scheme must be http, https, unix, or unixs: ${url}`;
  if (!/:\d*$/.test(host)) return `URL address does not have the form "host:port": ${url}`;
  return path === "" ? undefined : `URL must not contain a path: ${url}`;
}
