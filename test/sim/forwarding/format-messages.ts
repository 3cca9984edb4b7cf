// One line for each message of a watch stream, for traces and for docs/internals/watch-proxying.md.
import type { etcdserverpb } from "../../../src/wire/protobuf/index.ts";

export function formatRequest({ createRequest, cancelRequest }: etcdserverpb.WatchRequest): string {
  if (createRequest !== undefined) return `create ${createRequest.key} from ${createRequest.startRevision || "now"}`;
  return cancelRequest === undefined ? "progress?" : `cancel watch ${cancelRequest.watchId}`;
}

export function formatResponse(response: etcdserverpb.WatchResponse): string {
  const { watchId, header, created, canceled, cancelReason, compactRevision, fragment, events } = response;
  if (created) return canceled ? `rejected: ${cancelReason}` : `watch ${watchId} created at ${header!.revision}`;
  if (canceled) return `watch ${watchId} ${compactRevision > 0 ? `compacted at ${compactRevision}` : "cancelled"}`;
  if (events.length === 0) return `${watchId === -1n ? "" : `watch ${watchId} `}progress ${header!.revision}`;
  return `watch ${watchId} ${fragment ? "fragment" : "events"} ${events.map(({ kv }) => kv!.modRevision).join(" ")}`;
}
