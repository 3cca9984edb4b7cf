import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { readCredentials, type TlsFiles } from "./credentials.ts";
import { type Expectations, listRejections } from "./rejections.ts";
import { type IssuedFiles, TestCa } from "./testing/test-ca.ts";

test("a certificate is reported only for what the other side of its port checks", async (t) => {
  const [ca, otherCa] = [await TestCa.create(t), await TestCa.create(t, "other CA")];
  const list = async (own: IssuedFiles, expected: Partial<Expectations> = {}, client?: IssuedFiles) => {
    const file = (setting: string, path: string) => ({ setting, path });
    const files: TlsFiles = {
      ...{ cert: file("cert", own.cert), key: file("key", own.key), caBundle: file("ca", ca.caFile) },
      ...(client && { clientCert: file("client-cert", client.cert), clientKey: file("client-key", client.key) }),
    };
    const credentials = await readCredentials(files, { readFile, nextTurn: async () => {} });
    const asPeer = { hosts: ["127.0.0.1"], sharesCas: true, isClientToo: true, nowMs: Date.now() };
    return listRejections({ files, credentials }, { ...asPeer, ...expected }).map(
      (one) => `${one.setting} ${one.reason}`,
    );
  };
  const [good, foreign] = [await ca.issue("good"), await otherCa.issue("foreign")];
  const server = await ca.issue("server", { usages: ["serverAuth"] });
  const client = await ca.issue("client", { usages: ["clientAuth"], hosts: [] });
  assert.deepEqual(await list(good), []);
  assert.deepEqual(await list(server), ["cert clientAuth"]);
  assert.deepEqual(await list(server, { isClientToo: false }), []);
  assert.deepEqual(await list(server, {}, client), []);
  assert.deepEqual(await list(client, {}, server), ["cert serverAuth", "client-cert clientAuth"]);
  assert.deepEqual(await list(good, { hosts: ["127.0.0.1", "10.0.0.1"] }), ["cert host"]);
  assert.deepEqual(await list(foreign), ["cert chain"]);
  assert.deepEqual(await list(foreign, { sharesCas: false }), []);
  assert.deepEqual(await list(await ca.issue("expired", { from: new Date(0), to: new Date(1_000) })), []);
});
