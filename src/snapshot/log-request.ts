import { type Entry, EntryType } from "../raft/index.ts";
import { etcdserverpb, ProtobufError } from "../wire/protobuf/index.ts";

const { InternalRaftRequest, Request } = etcdserverpb;

/** The request in a log entry. Requests to the v2 store come in several forms. */
export type LogRequest =
  | {
      readonly kind: "v2";
      readonly request: etcdserverpb.Request;
      /** The request is in a form that upstream members ignore. */
      readonly isBesideRange?: boolean;
    }
  | { readonly kind: "v3"; readonly request: etcdserverpb.InternalRaftRequest };

/** undefined for configuration changes, and for empty entries. */
export function requestIn({ type, data }: Entry): LogRequest | undefined {
  if (type !== EntryType.normal || data.length === 0) return undefined;
  try {
    const request = InternalRaftRequest.decode(data);
    const { v2, v2BesideRange, header } = request;
    if (v2 !== undefined) return { kind: "v2", request: v2 };
    if (v2BesideRange === undefined) return { kind: "v3", request };
    const { id = 0n } = header ?? {};
    return { kind: "v2", request: { ...v2BesideRange, id }, isBesideRange: true };
  } catch (error) {
    if (!(error instanceof ProtobufError)) throw error;
    return { kind: "v2", request: Request.decode(data) };
  }
}
