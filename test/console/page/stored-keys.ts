// Reads and writes keys without the page. Keys and values have one character for each byte.
import { callApi, putAll, toBase64 } from "./served-page.ts";

const toBuffer = (bytes: string): Buffer => Buffer.from(bytes, "latin1");
const decode = (base64 = ""): string => Buffer.from(base64, "base64").toString("latin1");

export function putBytes(endpoint: string, entries: Iterable<readonly [string, string]>): Promise<void> {
  return putAll(
    endpoint,
    Array.from(entries, ([key, value]) => [toBuffer(key), toBuffer(value)]),
  );
}

/** @param prefix must not be empty, or end with \xff */
export async function readPrefix(endpoint: string, prefix: string): Promise<Map<string, string>> {
  const end = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  const request = { key: toBase64(toBuffer(prefix)), range_end: toBase64(toBuffer(end)) };
  const { kvs = [] } = await callApi<{ kvs?: { key: string; value?: string }[] }>(endpoint, "kv/range", request);
  return new Map(kvs.map(({ key, value }) => [decode(key), decode(value)]));
}
