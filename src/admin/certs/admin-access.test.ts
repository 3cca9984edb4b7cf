import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { type IssuedFiles, TestCa } from "../../platform/tls/testing/test-ca.ts";
import { chooseLocalTls, findAdminAccess } from "./admin-access.ts";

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

test("an invalid setting hides the member only if it concerns the connection, and is then named", async (t) => {
  const ca = await TestCa.create(t);
  const { cert, key } = await ca.issue("m1");
  const [file, url] = [join(ca.directory, "etcd.conf"), "https://127.0.0.9:2"];
  const find = async (line: string) => {
    const urls = `ETCD_LISTEN_CLIENT_URLS=${url}\nETCD_ADVERTISE_CLIENT_URLS=${url}`;
    writeFileSync(
      file,
      `${urls}\nETCD_CERT_FILE=${cert}\nETCD_KEY_FILE=${key}\nETCD_TRUSTED_CA_FILE=${ca.caFile}\n${line}\n`,
    );
    const errors: string[] = [];
    const found = await findAdminAccess(file, undefined, { onInvalid: (message) => errors.push(message) });
    return { endpoint: found?.endpoint, tls: found?.tls, error: errors.join() };
  };
  const tls = { caFile: ca.caFile, certFile: cert, keyFile: key };
  for (const line of ["", "ETCD_QUOTA_BACKEND_BYTES=8GB", "ETCD_AUTO_COMPACTION_RETENTION=day"]) {
    assert.deepEqual(await find(line), { endpoint: url, tls, error: "" });
  }
  const { endpoint, error } = await find("ETCD_LISTEN_CLIENT_URLS=nowhere");
  assert.equal(endpoint, undefined);
  assert.match(error, /"nowhere" .*etcd\.conf/);
  assert.equal(await findAdminAccess(`${file}.missing`, undefined, { onInvalid: assert.fail }), undefined);
});
