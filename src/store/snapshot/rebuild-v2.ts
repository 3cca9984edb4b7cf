// Rebuilds the v2 store from a raft snapshot and the entries after it, which is how upstream members up to 3.5 persist
// it.
import { EtcdError, type Logger } from "../../platform/base/index.ts";
import { type Entry, EntryType, type Snapshot } from "../../raft/index.ts";
import { raftpb } from "../../wire/protobuf/index.ts";
import {
  decodeClusterRequest,
  decodeConfChange,
  decodeV2Request,
  decodeV2State,
  MembershipFormatError,
  MembershipStore,
} from "../membership/index.ts";
import { parseV2Records, type V2Store } from "../v2store/index.ts";
import { decodeLogRequest } from "./log-request.ts";

interface LogOfV2 {
  /** The snapshot at which the log begins. */
  readonly snapshot: Pick<Snapshot, "data"> | undefined;
  /** The entries to apply after the snapshot. */
  readonly entries: Iterable<Entry>;
  readonly logger: Logger;
}

const nowhere = { put: () => undefined, delete: () => undefined };

/** Fills an empty store. */
export function rebuildV2(store: V2Store, { snapshot, entries, logger }: LogOfV2): void {
  let isCounted = false;
  // This membership is not persisted. It is replayed only because its changes also advance the v2 store's index.
  const membership = new MembershipStore({
    backend: nowhere,
    onWrite: (action, path) => isCounted && store.countClusterWrite(action, path),
  });
  if (snapshot !== undefined) adoptV2(store, snapshot, logger);
  if (snapshot !== undefined) adoptCluster(membership, snapshot);
  isCounted = true;
  for (const entry of entries) apply(entry, store, membership);
}

/** Fills an empty store with the content of a raft snapshot. */
export function adoptV2(store: V2Store, { data }: Pick<Snapshot, "data">, logger: Logger): void {
  if (data.length === 0) return;
  try {
    store.adopt(parseV2Records(data));
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
    logger.warn("the snapshot's v2 keys cannot be read", { error: error.message });
  }
}

function adoptCluster(membership: MembershipStore, { data }: Pick<Snapshot, "data">): void {
  if (data.length === 0) return;
  try {
    const { members, removedIds, clusterVersion: version } = decodeV2State(data);
    for (const id of removedIds) membership.applyConfiguration({ kind: "remove", id });
    for (const member of members) membership.applyConfiguration({ kind: "add", member });
    if (version !== undefined) membership.applyCluster({ kind: "version", version });
  } catch (error) {
    if (!(error instanceof MembershipFormatError)) throw error;
  }
}

function apply(entry: Entry, store: V2Store, membership: MembershipStore): void {
  if (entry.type !== EntryType.normal) {
    applyConfiguration(entry, membership);
    return;
  }
  const decoded = decodeLogRequest(entry);
  if (decoded === undefined) return;
  const change = decoded.kind === "v2" ? decodeV2Request(decoded.request) : decodeClusterRequest(decoded.request);
  const isHidden = decoded.kind === "v2" && decoded.isBesideRange === true;
  if (change !== undefined) membership.applyCluster(change, { isHidden });
  else if (decoded.kind === "v2") store.applyAtOnce(decoded.request, membership.clusterVersion);
}

function applyConfiguration({ type, data }: Entry, membership: MembershipStore): void {
  if (type !== EntryType.confChange) return;
  const change = decodeConfChange(raftpb.ConfChange.decode(data));
  try {
    membership.validate(change);
    membership.applyConfiguration(change);
  } catch (error) {
    // The change was also rejected when it was first applied.
    if (!(error instanceof EtcdError)) throw error;
  }
}
