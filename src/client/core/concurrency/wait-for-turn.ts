import { etcdserverpb, mvccpb, services } from "../../../wire/protobuf/index.ts";
import { ClientError, prefixRange } from "../../light/index.ts";
import type { Client } from "../client.ts";
import type { WatchOptions } from "../watch/watch-options.ts";
import type { CancelOptions, QueueSlot } from "./ownership.ts";

const { Range } = services["etcdserverpb.KV"];
const { RangeRequest, SortOrder, SortTarget } = etcdserverpb;
const { EventType } = mvccpb;

/** The lease of a waiting session has expired, and with it its place in the queue. */
export class SessionExpired extends Error {
  override readonly name = "SessionExpired";

  constructor() {
    super("mutex: session is expired");
  }
}

/**
 * Waits through any outage until the key created at `revision` is the oldest of its queue. Always watches the newest of
 * the older keys, so that each deletion wakes only one waiter (etcd: client/v3/concurrency/key.go).
 * @returns the header of the read that found the key still in place
 * @throws {ClientError} @throws {SessionExpired}
 */
export async function waitForTurn(
  { session: { client }, prefix, key, revision }: QueueSlot & { readonly revision: number },
  { signal }: CancelOptions,
): Promise<etcdserverpb.ResponseHeader | undefined> {
  // One read returns the own key and its predecessor.
  const request = RangeRequest.create({
    ...prefixRange(prefix),
    limit: 2n,
    sortOrder: SortOrder.DESCEND,
    sortTarget: SortTarget.CREATE,
    maxCreateRevision: BigInt(revision),
  });
  for (;;) {
    const { header, kvs } = await client.unary(Range, request, { signal, outlastsOutages: true });
    const [own, predecessor] = kvs;
    if (own?.key.equals(key) !== true) throw new SessionExpired();
    if (predecessor === undefined) return header;
    const watch = { key: predecessor.key, startRevision: header?.revision ?? 0, signal };
    for await (const { events } of watchUntilGap(client, watch)) {
      if (events.some(({ type }) => type === EventType.DELETE)) break;
    }
  }
}

/** A watch that ends without an error at a compaction or a restore. Its reader must then read the keys again. */
export async function* watchUntilGap(
  client: Client,
  options: WatchOptions,
): AsyncGenerator<etcdserverpb.WatchResponse> {
  try {
    yield* client.watch({ ...options, leavesLeaderless: true });
  } catch (error) {
    if (!(error instanceof ClientError) || error.compactRevision === undefined) throw error;
  }
}
