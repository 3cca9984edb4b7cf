import assert from "node:assert/strict";
import { test } from "node:test";
import { parseInitialCluster, type Settings } from "../../../platform/config/index.ts";
import type { Member } from "../../core/index.ts";
import { listMemberMismatches } from "./member-mismatches.ts";

const own = { name: "m1", peerUrls: ["http://one:2380"] };

/** The codes for m1, whose settings list m1, m2 and m3. */
function listCodes({ peers = [own], removed = [] as bigint[], lacksAdminPassword = false, given = {} }): unknown[] {
  const initialCluster = parseInitialCluster("m1=http://one:2380,m2=http://two:2380,m3=http://three:2380");
  const settings = { name: "m1", proxy: "off", authToken: "simple", clientCertAuth: false, initialCluster, ...given };
  const member = {
    raft: { leader: 1n },
    members: { removedIds: () => removed },
    status: { peers, lacksAdminPassword },
  };
  return listMemberMismatches(settings as Settings, member as unknown as Member).map(({ code }) => code);
}

test("settings that are merely outdated are no mismatch, for which commands would fail", () => {
  assert.deepEqual(listCodes({}), ["cluster-differs"]);
  const [moved, unstarted] = [
    { name: "m2", peerUrls: ["https://elsewhere:2380"] },
    { name: "", peerUrls: ["http://three:2380"] },
  ];
  for (const facts of [{ removed: [2n, 3n] }, { peers: [own, moved] }, { peers: [own, unstarted] }]) {
    assert.deepEqual(listCodes(facts), []);
  }
});

test("an administrator without a password is not locked out if certificates or JWTs are accepted", () => {
  const facts = { removed: [2n], lacksAdminPassword: true };
  assert.deepEqual(listCodes(facts), ["admin-locked-out"]);
  for (const given of [{ clientCertAuth: true }, { authToken: "jwt,pub-key=a" }]) {
    assert.deepEqual(listCodes({ ...facts, given }), []);
  }
});
