import type { LargeMessage } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import type { LongLists } from "./long-lists.ts";
import { type Caller, type Exchange, type Method, streaming, unary } from "./method.ts";

const {
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeResponse,
  LeaseStatus,
  LeaseTimeToLiveResponse,
} = etcdserverpb;
const shapes = services["etcdserverpb.Lease"];

/** etcdserverpb.Lease: keys that live as long as a client keeps them alive. */
export function leaseService(member: Member, lists: LongLists): readonly Method[] {
  return [
    unary(shapes.LeaseGrant, async (request, caller) => {
      const { id, ttl } = await member.leases.grant(request, caller.who);
      return LeaseGrantResponse.create({ header: member.header(), id, ttl });
    }),
    unary(shapes.LeaseRevoke, async ({ id }, caller) => {
      const revision = await member.leases.revoke(id, caller.who);
      return LeaseRevokeResponse.create({ header: member.header(revision) });
    }),
    unary(shapes.LeaseTimeToLive, (request, caller) => timeToLive({ member, lists }, request, caller)),
    unary(shapes.LeaseLeases, async (_request, caller) => {
      const items = await member.leases.listFor(caller.who);
      return lists.respond(LeaseLeasesResponse, {
        items,
        memory: caller.memory,
        rest: LeaseLeasesResponse.create({ header: member.header() }),
        fields: (ids) => ({ leases: ids.map((id) => LeaseStatus.create({ id })) }),
      });
    }),
    streaming(shapes.LeaseKeepAlive, (exchange, caller) => keepAlive(member, exchange, caller)),
  ];
}

async function timeToLive(
  { member, lists }: { readonly member: Member; readonly lists: LongLists },
  { id, keys }: etcdserverpb.LeaseTimeToLiveRequest,
  caller: Caller,
): Promise<etcdserverpb.LeaseTimeToLiveResponse | LargeMessage> {
  const lease = await member.leases.timeToLive({ leaseId: id, keys }, caller.who);
  const { ttl, grantedTtl } = lease;
  return lists.respond(LeaseTimeToLiveResponse, {
    items: lease.keys,
    memory: caller.memory,
    rest: LeaseTimeToLiveResponse.create({ header: member.header(), id, ttl, grantedTtl }),
    fields: (some) => ({ keys: some.map((key) => Buffer.from(key, "latin1")) }),
  });
}

type KeepAlives = Exchange<etcdserverpb.LeaseKeepAliveRequest, etcdserverpb.LeaseKeepAliveResponse>;

/**
 * Serves the requests of a stream in order, one at a time; further ones wait in the stream's window. For an expired
 * lease the response has TTL 0, and the stream continues.
 */
function keepAlive(member: Member, exchange: KeepAlives, caller: Caller): void {
  let ended = false;
  let busy = false;
  exchange.onMessage(({ id }) => {
    // As in etcd, the revision is that before the renewal.
    const header = member.header();
    busy = true;
    exchange.pause();
    const renewing = async (): Promise<bigint> => member.leases.renew(id, caller.who);
    renewing().then(
      (ttl) => {
        busy = false;
        if (exchange.send(LeaseKeepAliveResponse.create({ header, id, ttl }))) exchange.resume();
        if (ended) exchange.end();
      },
      (error: unknown) => exchange.fail(error),
    );
  });
  // A client that does not read its responses gets no more.
  exchange.onDrain(() => {
    if (!busy) exchange.resume();
  });
  exchange.onEnd(() => {
    ended = true;
    if (!busy) exchange.end();
  });
}
