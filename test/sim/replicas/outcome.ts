// The result of a request as lines of text, the same for the model, a replica and a server.
import { crc32 } from "node:zlib";
import type { etcdserverpb, mvccpb } from "../../../src/wire/protobuf/index.ts";

/** `error` is an EtcdErrorKind. Requests that are not key-value requests have no lines. */
export type Outcome = { readonly error: string } | { readonly lines: readonly string[] };

function abbreviated(bytes: Buffer): string {
  return bytes.length <= 12 ? bytes.toString("latin1") : `${bytes.length}#${crc32(bytes)}`;
}

export function keyValueLine(one: Omit<mvccpb.KeyValue, "unknown">): string {
  const revisions = `${one.createRevision}/${one.modRevision}/${one.version}`;
  return `  ${abbreviated(one.key)}=${abbreviated(one.value)} ${revisions} lease ${one.lease}`;
}

export function countKeyValues(outcome: Outcome): number {
  return "lines" in outcome ? outcome.lines.filter((line) => line.startsWith(" ")).length : 0;
}

export function responseLines(response: Partial<etcdserverpb.ResponseOp>): string[] {
  const { responseRange: range, responsePut: put, responseDeleteRange: deletion } = response;
  if (range) {
    const { header, count, more, kvs } = range;
    return [`range ${header?.revision} ${count} ${more}`, ...kvs.map(keyValueLine)];
  }
  if (put) return [`put ${put.header?.revision}`, ...(put.prevKv ? [keyValueLine(put.prevKv)] : [])];
  if (deletion) {
    const { header, deleted, prevKvs } = deletion;
    return [`delete ${header?.revision} ${deleted}`, ...prevKvs.map(keyValueLine)];
  }
  const { succeeded, responses } = response.responseTxn!;
  return [`txn ${succeeded} ${responses.length}`, ...responses.flatMap(responseLines)];
}
