import { formatHexId, parseHexId } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member, MemberId, Members } from "./admin-types.ts";
import type { Calls } from "./calls.ts";

const { MemberAdd, MemberList, MemberPromote, MemberRemove, MemberUpdate } = services["etcdserverpb.Cluster"];
const { MemberAddRequest, MemberListRequest, MemberPromoteRequest, MemberRemoveRequest, MemberUpdateRequest } =
  etcdserverpb;

/** @throws {TypeError} */
export function parseMemberId(id: MemberId): bigint {
  const number = parseHexId(id);
  if (number !== undefined) return number;
  throw new TypeError(`Cannot use ${JSON.stringify(id)} as a member; expected a hexadecimal member ID`);
}

function toMember({ id, name, peerUrls, clientUrls, isLearner }: etcdserverpb.Member): Member {
  return { id: formatHexId(id), name, peerUrls, clientUrls, isLearner };
}

export function createMembersApi(calls: Calls): Members {
  return {
    async list(options) {
      const request = MemberListRequest.create({ linearizable: true });
      return (await calls.unary(MemberList, request, options)).members.map(toMember);
    },
    async add(peerUrls, options = {}) {
      const request = MemberAddRequest.create({ peerUrls, isLearner: options.isLearner ?? false });
      return toMember((await calls.unary(MemberAdd, request, options, ["isLearner"])).member!);
    },
    async promote(id, options) {
      const request = MemberPromoteRequest.create({ id: parseMemberId(id) });
      await calls.unary(MemberPromote, request, options);
    },
    async update(id, peerUrls, options) {
      const request = MemberUpdateRequest.create({ id: parseMemberId(id), peerUrls });
      await calls.unary(MemberUpdate, request, options);
    },
    async remove(id, options) {
      const request = MemberRemoveRequest.create({ id: parseMemberId(id) });
      await calls.unary(MemberRemove, request, options);
    },
  };
}
