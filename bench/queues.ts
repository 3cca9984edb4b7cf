// Whether the cost of joining the queue of a lock grows with its length.
import { setTimeout as pause } from "node:timers/promises";
import { LightClient, prefixRange } from "../src/client/light/index.ts";
import { etcdserverpb, services, v3lockpb } from "../src/wire/protobuf/index.ts";
import type { Measured } from "./measured.ts";
import type { Row } from "./row.ts";
import { onServer, type Server } from "./servers.ts";

const { LeaseGrantRequest, RangeRequest } = etcdserverpb;
const waiters = 4_000;
const connections = 10;
const pollMs = 10;

/** The time until all waiters have their keys. */
async function joinQueue(server: Server): Promise<Measured> {
  const connect = () => new LightClient({ endpoints: [`127.0.0.1:${server.port}`] });
  const [observer, clients] = [connect(), Array.from({ length: connections }, connect)];
  const name = Buffer.from("queue");
  const count = RangeRequest.create({ ...prefixRange(Buffer.from("queue/")), countOnly: true });
  try {
    const grant = LeaseGrantRequest.create({ ttl: 600n });
    const leases = await Promise.all(
      Array.from({ length: waiters }, (_, n) =>
        clients[n % connections]!.unary(services["etcdserverpb.Lease"].LeaseGrant, grant),
      ),
    );
    const beganMs = performance.now();
    let failure: unknown;
    for (const [n, { id }] of leases.entries()) {
      const request = v3lockpb.LockRequest.create({ name, lease: id });
      clients[n % connections]!.unary(services["v3lockpb.Lock"].Lock, request).catch((error: unknown) => {
        failure ??= error;
      });
    }
    while ((await observer.unary(services["etcdserverpb.KV"].Range, count)).count < waiters) {
      if (failure !== undefined) throw failure;
      await pause(pollMs);
    }
    return { value: (performance.now() - beganMs) / 1_000, ...server.usage() };
  } finally {
    for (const client of [observer, ...clients]) client.close();
  }
}

export const rows: readonly Row[] = [
  {
    name: "4,000 Lock calls for one name: until all wait",
    unit: "s",
    better: "less",
    target: 1,
    run: onServer(joinQueue),
  },
];
