import { etcdErrors } from "../../../platform/base/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { ClientError, type ClientErrorInit, Status } from "../../light/index.ts";

/** The server cancelled a watch with a watch response. */
export class WatchCanceled extends ClientError {
  readonly response: etcdserverpb.WatchResponse;

  constructor(response: etcdserverpb.WatchResponse, facts: ClientErrorInit) {
    super(facts);
    this.response = response;
  }
}

/** Why the server cancelled a watch (etcd: WatchResponse.Err of client/v3). */
export function toWatchError(response: etcdserverpb.WatchResponse): WatchCanceled {
  const { cancelReason, compactRevision } = response;
  if (compactRevision !== 0) {
    return new WatchCanceled(response, { ...etcdErrors.Compacted, compactRevision });
  }
  if (cancelReason === "") return new WatchCanceled(response, etcdErrors.FutureRev);
  return new WatchCanceled(response, { code: Status.failedPrecondition, message: cancelReason });
}

/** Ends a watch whose history is gone. Readers handle it like a compaction up to the cluster's current revision. */
export function restoredError(revision: number): ClientError {
  const message = `the cluster was restored or replaced, and is now at revision ${revision}`;
  return new ClientError({ code: etcdErrors.Compacted.code, message, compactRevision: revision });
}
