import { idFromText, idText } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member, MemberId, Members } from "./admin-types.ts";
import type { Calls } from "./calls.ts";

const { MemberAdd, MemberList, MemberPromote, MemberRemove, MemberUpdate } = services["etcdserverpb.Cluster"];
const { MemberAddRequest, MemberListRequest, MemberPromoteRequest, MemberRemoveRequest, MemberUpdateRequest } =
  etcdserverpb;

/** @throws {TypeError} */
export function memberNumberOf(id: MemberId): bigint {
  const number = idFromText(id);
  if (number !== undefined) return number;
  throw new TypeError(`Cannot use ${JSON.stringify(id)} as a member; expected a hexadecimal member ID`);
}

function memberOf({ id, name, peerUrls, clientUrls, isLearner }: etcdserverpb.Member): Member {
  return { id: idText(id), name, peerUrls, clientUrls, isLearner };
}

export function membersOf(calls: Calls): Members {
  return {
    async list(options) {
      const request = MemberListRequest.create({ linearizable: true });
      return (await calls.unary(MemberList, request, options)).members.map(memberOf);
    },
    async add(peerUrls, { isLearner = false, ...options } = {}) {
      const request = MemberAddRequest.create({ peerUrls, isLearner });
      return memberOf((await calls.unary(MemberAdd, request, options)).member!);
    },
    async promote(id, options) {
      const request = MemberPromoteRequest.create({ id: memberNumberOf(id) });
      await calls.unary(MemberPromote, request, options);
    },
    async update(id, peerUrls, options) {
      const request = MemberUpdateRequest.create({ id: memberNumberOf(id), peerUrls });
      await calls.unary(MemberUpdate, request, options);
    },
    async remove(id, options) {
      const request = MemberRemoveRequest.create({ id: memberNumberOf(id) });
      await calls.unary(MemberRemove, request, options);
    },
  };
}
