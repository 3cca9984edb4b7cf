import { type LargeMessage, type ServerCall, type ServiceMethod, unary } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { identify } from "./call-credentials.ts";
import { keepAliveMethod } from "./keep-alive.ts";
import type { LongLists } from "./long-lists.ts";

const { LeaseGrantResponse, LeaseLeasesResponse, LeaseRevokeResponse, LeaseStatus, LeaseTimeToLiveResponse } =
  etcdserverpb;
const shapes = services["etcdserverpb.Lease"];

/** etcdserverpb.Lease: keys that live as long as a client keeps them alive. */
export function leaseService(member: Member, lists: LongLists): readonly ServiceMethod[] {
  return [
    unary(shapes.LeaseGrant, async (request, call) => {
      const { id, ttl } = await member.leases.grant(request, identify(member, call));
      return LeaseGrantResponse.create({ header: member.header(), id, ttl });
    }),
    unary(shapes.LeaseRevoke, async ({ id }, call) => {
      const revision = await member.leases.revoke(id, identify(member, call));
      return LeaseRevokeResponse.create({ header: member.header(revision) });
    }),
    unary(shapes.LeaseTimeToLive, (request, call) => timeToLive({ member, lists }, request, call)),
    unary(shapes.LeaseLeases, async (_request, call) => {
      const items = await member.leases.listFor(identify(member, call));
      return lists.respond(LeaseLeasesResponse, {
        items,
        memory: call.memory,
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
  call: ServerCall,
): Promise<etcdserverpb.LeaseTimeToLiveResponse | LargeMessage> {
  const lease = await member.leases.timeToLive({ leaseId: id, keys }, identify(member, call));
  const { ttl, grantedTtl } = lease;
  return lists.respond(LeaseTimeToLiveResponse, {
    items: lease.keys,
    memory: call.memory,
    rest: LeaseTimeToLiveResponse.create({ header: member.header(), id, ttl, grantedTtl }),
    fields: (some) => ({ keys: some.map((key) => Buffer.from(key, "latin1")) }),
  });
}
