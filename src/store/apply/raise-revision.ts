// After a recovery or an accepted loss, clients may know revisions that the cluster no longer has. The first entry that
// follows makes sure that none of them is used again.
import { raisedAbove } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { ReplicatedState } from "./replicated-state.ts";

const { InternalRaftRequest, EmptyResponse } = etcdserverpb;

/**
 * The data of that entry. Upstream etcd and releases up to 1.4 cannot apply it. So it is written only if the cluster
 * has no such member, and a member drops it from its log before one can join.
 */
export const raiseEntryData: Buffer = InternalRaftRequest.encode(
  InternalRaftRequest.create({ raiseRevision: EmptyResponse.create() }),
);

export function isRaiseEntry({ data }: { readonly data: Buffer }): boolean {
  return data.length === raiseEntryData.length && data.equals(raiseEntryData);
}

export function applyRaise({ store, logger }: ReplicatedState): void {
  const from = store.currentRevision;
  store.raise(raisedAbove(from));
  logger.warn("raised the revision, as writes may have been lost", { from, to: store.currentRevision });
}
