import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { toConsoleMembers } from "./shown-facts.ts";

test("while members disagree, the highest term determines the leader", () => {
  const terms = [
    { id: 1n, leader: 1n, raftTerm: 4 },
    { id: 2n, leader: 3n, raftTerm: 5 },
    { id: 3n, leader: 0n, raftTerm: 6 },
  ];
  const { leaderId, members } = toConsoleMembers(
    terms.map(({ id, leader, raftTerm }) => ({
      member: etcdserverpb.Member.create({ id }),
      status: etcdserverpb.StatusResponse.create({ leader, raftTerm }),
    })),
  );
  assert.equal(leaderId, "3");
  assert.deepEqual(
    members.map(({ status }) => status?.isLeader),
    [false, false, true],
  );
});

test("no leader is shown if no member has one", () => {
  const member = etcdserverpb.Member.create({ id: 1n });
  const status = etcdserverpb.StatusResponse.create({ raftTerm: 2 });
  const shown = toConsoleMembers([{ member, status }]);
  assert.deepEqual([shown.leaderId, shown.members[0]?.status?.isLeader], [undefined, false]);
});
