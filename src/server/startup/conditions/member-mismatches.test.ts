import assert from "node:assert/strict";
import { test } from "node:test";
import { checkSettings, parseInitialCluster, type Settings } from "../../../platform/config/index.ts";
import type { Member } from "../../core/index.ts";
import { describeSetup, listMemberMismatches } from "./member-mismatches.ts";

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

test("a member is open if a network listener needs neither a certificate nor a user", async () => {
  const describe = async (listen: string, { flags = [] as string[], isAuthEnabled = false } = {}) => {
    const argv = [`--listen-client-urls=${listen}`, "--advertise-client-urls=http://localhost:2379", ...flags];
    const { resolution } = await checkSettings({ argv, env: {}, readFile: async () => Buffer.alloc(0) });
    return describeSetup(resolution!.settings, { status: { isAuthEnabled } } as Member);
  };
  const isOpen = async (...args: Parameters<typeof describe>) => (await describe(...args)).isOpen;
  const tls = ["--cert-file=a", "--key-file=b"];
  const mutual = { flags: [...tls, "--trusted-ca-file=c"] };
  assert.equal(await isOpen("http://127.0.0.1:2379"), false);
  assert.equal(await isOpen("http://0.0.0.0:2379"), true);
  assert.equal(await isOpen("http://0.0.0.0:2379", { isAuthEnabled: true }), false);
  assert.equal(await isOpen("https://10.0.0.1:2379", { flags: tls }), true);
  assert.equal(await isOpen("https://10.0.0.1:2379,http://127.0.0.1:2379", mutual), false);
  assert.equal(await isOpen("https://10.0.0.1:2379,http://10.0.0.1:4001", mutual), true);
  for (const [retention, isOn] of Object.entries({ 0: false, "1h": true })) {
    const flags = [`--auto-compaction-retention=${retention}`];
    assert.equal((await describe("http://127.0.0.1:2379", { flags })).autoCompaction.retention !== "0", isOn);
  }
});
