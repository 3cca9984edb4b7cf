import { etcdserverpb, mvccpb, services } from "../../../wire/protobuf/index.ts";
import { ClientError, prefixRange, Status } from "../../light/index.ts";
import type { Client } from "../client.ts";

const { Range } = services["etcdserverpb.KV"];
const { RangeRequest, SortOrder, SortTarget } = etcdserverpb;
const { EventType } = mvccpb;

interface Waiting {
  readonly prefix: Buffer;
  /** Only keys with a create revision up to this one are waited for. */
  readonly createdUpTo: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Waits until no older key is left under the prefix. Always watches the newest of the older keys, so that each deletion
 * wakes only one waiter (etcd: client/v3/concurrency/key.go).
 * @throws {ClientError}
 */
export async function waitDeletes(client: Client, waiting: Waiting): Promise<void> {
  const { prefix, createdUpTo, signal } = waiting;
  // A `maxCreateRevision` of 0 would mean no limit, and no key can be that old anyway.
  if (createdUpTo <= 0) return;
  const request = RangeRequest.create({
    ...prefixRange(prefix),
    limit: 1n,
    sortOrder: SortOrder.DESCEND,
    sortTarget: SortTarget.CREATE,
    maxCreateRevision: BigInt(createdUpTo),
  });
  for (;;) {
    const { header, kvs } = await client.unary(Range, request, { signal });
    const youngest = kvs[0];
    if (youngest === undefined) return;
    const startRevision = header?.revision ?? 0;
    await waitDelete(client, { key: youngest.key, startRevision, signal });
  }
}

async function waitDelete(
  client: Client,
  watch: { key: Buffer; startRevision: number; signal: AbortSignal | undefined },
): Promise<void> {
  for await (const { events } of client.watch(watch)) {
    if (events.some(({ type }) => type === EventType.DELETE)) return;
  }
  throw new ClientError({ code: Status.cancelled, message: "context canceled", cause: watch.signal?.reason });
}
