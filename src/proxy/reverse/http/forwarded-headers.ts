import type { OutgoingHttpHeaders } from "node:http";
import { intermediaryField } from "../../../wire/http/index.ts";
import { viaField } from "../calls/headers.ts";

/** Hop-by-hop headers (RFC 9110 section 7.6.1), which a proxy does not pass on. */
const hopFields = new Set([
  "connection",
  // Already handled by this proxy.
  "expect",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
]);

/** The fields that go to the other side. Repeated ones stay separate. */
export function passedFields(fields: Iterable<readonly [string, string]>): Map<string, string[]> {
  const all = [...fields];
  const connection = all.filter(([name]) => name.toLowerCase() === "connection");
  const named = connection.flatMap(([, value]) => value.split(",").map((name) => name.trim().toLowerCase()));
  const passed = new Map<string, string[]>();
  for (const [name, value] of all) {
    const lower = name.toLowerCase();
    if (hopFields.has(lower) || named.includes(lower)) continue;
    const values = passed.get(lower);
    if (values === undefined) passed.set(lower, [value]);
    else values.push(value);
  }
  return passed;
}

/**
 * The headers of a request for a member, with the client's address, as etcd's v2 proxy adds it, and this proxy's mark.
 */
export function requestFields(
  fields: Iterable<readonly [string, string]>,
  { via, address, host }: { readonly via: string; readonly address: string; readonly host: string },
): OutgoingHttpHeaders {
  const passed = passedFields(fields);
  const before = passed.get("x-forwarded-for") ?? [];
  const chain = [...before, address].join(", ");
  return {
    ...Object.fromEntries([...passed].map(([name, values]) => [name, oneOrMany(values)])),
    host,
    "x-forwarded-for": chain,
    [viaField]: via,
    [intermediaryField]: "*/*",
  };
}

function oneOrMany(values: readonly string[]): string | string[] {
  return values.length === 1 ? values[0]! : [...values];
}

/** Node's flat list of names and values as pairs. */
export function* pairHeaders(rawHeaders: readonly string[]): Generator<readonly [string, string]> {
  for (let n = 0; n + 1 < rawHeaders.length; n += 2) yield [rawHeaders[n]!, rawHeaders[n + 1]!];
}
