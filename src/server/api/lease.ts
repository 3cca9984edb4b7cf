import type { LargeMessage } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { keepAliveMethod } from "./keep-alive.ts";
import type { LongLists } from "./long-lists.ts";
import { type Caller, type Method, unary } from "./method.ts";

const { LeaseGrantResponse, LeaseLeasesResponse, LeaseRevokeResponse, LeaseStatus, LeaseTimeToLiveResponse } =
  etcdserverpb;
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
    keepAliveMethod(member),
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
