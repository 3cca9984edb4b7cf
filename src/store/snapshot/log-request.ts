import { type Entry, EntryType } from "../../raft/index.ts";
import { decodeEntry, type etcdserverpb } from "../../wire/protobuf/index.ts";

const v2KeyPrefix = "/1/";

/** The request in a log entry. Requests to the v2 store come in several forms. */
export type LogRequest =
  | {
      readonly kind: "v2";
      readonly request: etcdserverpb.Request;
      /** The request is in a form that upstream members ignore. */
      readonly isBesideRange?: boolean;
    }
  | { readonly kind: "v3"; readonly request: etcdserverpb.InternalRaftRequest };

/**
 * Decodes the request in an entry. Returns undefined for a configuration change or an empty entry.
 * @throws {ProtobufError}
 */
export function decodeLogRequest({ type, data }: Entry): LogRequest | undefined {
  if (type !== EntryType.normal || data.length === 0) return undefined;
  const content = decodeEntry(data);
  if (content.kind === "v2") return content;
  const { v2, v2BesideRange, header } = content.request;
  if (v2 !== undefined) return { kind: "v2", request: v2 };
  if (v2BesideRange === undefined) return content;
  const { id = 0n } = header ?? {};
  return { kind: "v2", request: { ...v2BesideRange, id }, isBesideRange: true };
}

/** The offline `migrate` may have copied such a key into the v3 key space, which no replay of the log repeats. */
export function writesV2Key(entry: Entry): boolean {
  const decoded = entry.data.includes(v2KeyPrefix) ? decodeLogRequest(entry) : undefined;
  return decoded?.kind === "v2" && decoded.request.path.startsWith(v2KeyPrefix);
}
