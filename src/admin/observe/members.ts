// The requests with which operations find the members and their state.
import { type CallOptions, ClientError, type UnaryCaller, withRealMembers } from "../../client/light/index.ts";
import { etcdErrors } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";

const { MemberList } = services["etcdserverpb.Cluster"];
const { Range } = services["etcdserverpb.KV"];
const { Status } = services["etcdserverpb.Maintenance"];

/** Lists the members with their own URLs, also through a proxy that advertises itself. @throws {ClientError} */
export function fetchMembers(
  caller: UnaryCaller,
  { linearizable = false, ...options }: CallOptions & { readonly linearizable?: boolean },
): Promise<etcdserverpb.MemberListResponse> {
  return caller.unary(MemberList, etcdserverpb.MemberListRequest.create({ linearizable }), withRealMembers(options));
}

/** @throws {ClientError} */
export async function fetchHeader(caller: UnaryCaller, options: CallOptions): Promise<etcdserverpb.ResponseHeader> {
  const { header } = await caller.unary(Status, etcdserverpb.StatusRequest.create(), options);
  return header ?? etcdserverpb.ResponseHeader.create();
}

/** Whether the error means that the request needs a user, or another one. */
export function needsLogin(message = ""): boolean {
  return [etcdErrors.PermissionDenied, etcdErrors.UserEmpty].some((error) => message.includes(error.message));
}

/** Returns the error of a linearizable read, or undefined if the member has a quorum and has caught up. */
export async function findReadError(
  caller: UnaryCaller,
  { readsMembers = false, ...options }: CallOptions & { readonly readsMembers?: boolean },
): Promise<ClientError | undefined> {
  try {
    if (readsMembers) await fetchMembers(caller, { ...options, linearizable: true });
    else await caller.unary(Range, etcdserverpb.RangeRequest.create({ key: Buffer.from("health") }), options);
    return undefined;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    // Permissions are checked only after a quorum has confirmed the read.
    return needsLogin(error.message) ? undefined : error;
  }
}
