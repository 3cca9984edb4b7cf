// Files with keys and values, as JSON with one key a line:
//
//   {"etcdExport":1,"prefix":"/app/","revision":"812","keys":[
//   {"key":"/app/mode","value":"live"},
//   {"keyBase64":"/w==","valueBase64":"AAE="}
//   ]}
//
// Invalid UTF-8 is written as base64. The output of `etcdctl get --write-out=json` can be imported too.
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { type ByteText, fromBase64, fromText, noBytes, toBase64, toText } from "./bytes.ts";
import type { PendingPut } from "./transfer.ts";

export function exportHead(prefix: ByteText, revision: bigint): string {
  const { text, base64 } = textOrBase64(prefix);
  const named = text === undefined ? { prefixBase64: base64 } : { prefix: text };
  const head = JSON.stringify({ etcdExport: 1, ...named, revision: String(revision) });
  return `${head.slice(0, -1)},"keys":[`;
}

export function exportLine({ key, value }: PendingPut): string {
  const name = textOrBase64(key);
  const content = textOrBase64(value);
  return JSON.stringify({
    ...(name.text === undefined ? { keyBase64: name.base64 } : { key: name.text }),
    ...(content.text === undefined ? { valueBase64: content.base64 } : { value: content.text }),
  });
}

export const exportTail = "\n]}\n";

function textOrBase64(bytes: ByteText): { text?: string; base64?: string } {
  const text = toText(bytes);
  return text === undefined ? { base64: toBase64(bytes) } : { text };
}

export type ImportError =
  | { readonly kind: "noJson"; readonly reason: string }
  | { readonly kind: "noKeys" | "badEncoding" }
  /** @param number of the entry, from 1 */
  | { readonly kind: "badEntry"; readonly number: number }
  | { readonly kind: "doubleKey"; readonly key: ByteText };

export type ImportFile =
  | { readonly kind: "file"; readonly prefix: ByteText; readonly keys: readonly PendingPut[] }
  | { readonly kind: "invalid"; readonly error: ImportError };

/** Windows PowerShell redirects output as UTF-16 with a byte-order mark. Other encodings cannot be recognized. */
function decode(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(getBOMEncoding(bytes) ?? "utf-8", { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

export function parseImport(bytes: Uint8Array): ImportFile {
  const text = decode(bytes);
  if (text === undefined) return { kind: "invalid", error: { kind: "badEncoding" } };
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    return { kind: "invalid", error: { kind: "noJson", reason: (error as Error).message } };
  }
  const file = (typeof json === "object" && json !== null ? json : {}) as { readonly [name: string]: unknown };
  const isOfEtcdctl = Array.isArray(file.kvs);
  const list = isOfEtcdctl ? file.kvs : file.keys;
  if (!Array.isArray(list)) return { kind: "invalid", error: { kind: "noKeys" } };
  const keys = new Map<ByteText, PendingPut>();
  for (const [at, entry] of list.entries()) {
    const wanted = readEntry(entry, isOfEtcdctl);
    if (wanted === undefined) {
      return { kind: "invalid", error: { kind: "badEntry", number: at + 1 } };
    }
    if (keys.has(wanted.key)) {
      return { kind: "invalid", error: { kind: "doubleKey", key: wanted.key } };
    }
    keys.set(wanted.key, wanted);
  }
  const prefix = readBytes(file.prefix, file.prefixBase64) ?? noBytes;
  return { kind: "file", prefix, keys: [...keys.values()] };
}

/**
 * The prefix that the destination replaces by default. Keys that are all below the destination keep their names: an
 * import into the whole key space must not strip their prefix.
 */
export function suggestReplacedPrefix({ prefix, keys }: Extract<ImportFile, { kind: "file" }>, to: ByteText): ByteText {
  return keys.every(({ key }) => key.startsWith(to)) ? to : prefix;
}

function readEntry(entry: unknown, isOfEtcdctl: boolean): PendingPut | undefined {
  if (typeof entry !== "object" || entry === null) return undefined;
  const fields = entry as { readonly [name: string]: unknown };
  const key = isOfEtcdctl ? readBytes(undefined, fields.key) : readBytes(fields.key, fields.keyBase64);
  const value = isOfEtcdctl ? readBytes(undefined, fields.value ?? "") : readBytes(fields.value, fields.valueBase64);
  return key === undefined || key === "" || value === undefined ? undefined : { key, value };
}

function readBytes(text: unknown, base64: unknown): ByteText | undefined {
  if (typeof text === "string") return /\p{Surrogate}/u.test(text) ? undefined : fromText(text);
  if (typeof base64 !== "string") return undefined;
  try {
    return fromBase64(base64);
  } catch {
    return undefined;
  }
}
