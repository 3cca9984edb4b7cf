import assert from "node:assert/strict";
import { test } from "node:test";
import { type IssuedFiles, TestCa } from "../../platform/tls/testing/test-ca.ts";
import { chooseLocalTls } from "./admin-access.ts";

test("only a certificate that is restricted to servers is skipped, in favour of the peer certificate", async (t) => {
  const ca = await TestCa.create(t);
  const [both, peer] = [await ca.issue("both"), await ca.issue("peer")];
  const unrestricted = await ca.issue("unrestricted", { usages: [] });
  const serverOnly = await ca.issue("server", { usages: ["serverAuth"] });
  const choose = async (own: IssuedFiles, { cert, key }: IssuedFiles): Promise<string | undefined> => {
    const files = { certFile: own.cert, keyFile: own.key, peerCertFile: cert, peerKeyFile: key };
    return (await chooseLocalTls({ name: "m1", trustedCaFile: ca.caFile, ...files }, { identity: "backup" }))?.certFile;
  };
  assert.deepEqual(
    [await choose(both, peer), await choose(unrestricted, peer), await choose(serverOnly, peer)],
    [both.cert, unrestricted.cert, peer.cert],
  );
  await assert.rejects(choose(serverOnly, serverOnly), /is only for servers/);
});
