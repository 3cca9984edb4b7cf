// A member whose machine has lost the address in its settings.
import assert from "node:assert/strict";
import { test } from "node:test";
import { stableElections } from "../support/cluster/cluster.ts";
import { ClusterMember } from "../support/cluster/member.ts";

/** Reserved for documentation (RFC 5737), so it cannot be bound. */
const vanished = ["--listen-client-urls", "http://192.0.2.1:2379"];

test("the error names cluster move --offline, but only if the member has data and the address is gone", async (t) => {
  const member = await ClusterMember.create({ kind: "appliance", name: "m1" });
  t.after(() => member.dispose());
  const fail = async (args: readonly string[]): Promise<string> => {
    member.start(args);
    assert.equal((await member.exited).code, 1);
    return member.log.trimEnd().split("\n").at(-1)!;
  };
  assert.match(await fail(vanished), /expected an address of this machine"/);
  member.start(stableElections);
  await member.ready();
  await member.stop();
  assert.match(await fail(vanished), /Cannot listen on .*run etcdctl cluster move --offline m1=NEW-ADDRESS/);
  assert.match(await fail(["--listen-client-urls", member.peerUrl]), /^(?!.*--offline).*overlaps/);
});
