// Upstream 3.4 responds to a membership change before it has told raft that the change is applied. If the next change
// arrives in between, raft drops it and the client gets no response (https://github.com/etcd-io/etcd/issues/15528).
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { EtcdClient } from "../etcd-client.ts";

const { Range } = services["etcdserverpb.KV"];

/**
 * Waits until the leader accepts another membership change. A linearizable read does that without writing: it needs
 * raft's next Ready, which follows the Advance for the previous change. The result of the read does not matter.
 */
export async function waitForPreviousChange(client: EtcdClient): Promise<void> {
  await client.call(Range, etcdserverpb.RangeRequest.create({ key: Buffer.from("any") }));
}
