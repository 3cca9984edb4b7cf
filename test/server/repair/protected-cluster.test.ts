// Goal: a cluster whose clients need a certificate or a user repairs itself, although its peers have no certificates.
import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { services } from "../../../src/wire/protobuf/index.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { damageBackend } from "../../support/data-faults.ts";
import { addUsers, logIn, UserClient } from "../auth/support/users.ts";
import { appliance, awaitCondition, shortenLog, withData } from "./repairs.ts";

const { AuthEnable } = services["etcdserverpb.Auth"];
const { Range } = services["etcdserverpb.KV"];

test("a damaged member gets a copy at its peer URL", async (t) => {
  const ca = await TestCa.create(t);
  const tls = { caFile: ca.caFile, ...(await ca.issue("member", { hosts: [loopbackHost, "localhost"] })) };
  const member = { ...appliance, tls, peerScheme: "http" } as const;
  await withData([member, member, member], async (_, [m1]) => {
    await shortenLog(m1);
    const nobody = new UserClient(m1.client);
    await addUsers(nobody, { root: [] });
    await nobody.request(AuthEnable, AuthEnable.request.create());
    damageBackend(m1.dataDir);
    await awaitCondition(m1, ({ state, repairs }) => state === "intact" && repairs.length === 1);
    await m1.ready();
    assert.match(m1.log, /rebuilt the backend from another member/);
    const root = await logIn(m1.client, "root");
    const { kvs } = await root.request(Range, Range.request.create({ key: Buffer.from("first") }));
    assert.equal(String(kvs[0]?.value), "right");
  });
});
