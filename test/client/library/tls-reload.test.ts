// Certificates that are replaced while a program runs: it uses them for its next connection.
import assert from "node:assert/strict";
import { copyFile, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { Client } from "../../../src/client/core/index.ts";
import { type CertificateFiles, RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { Client as LibraryClient } from "../../../src/client/library/index.ts";
import { LightClient } from "../../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";

const { Range } = services["etcdserverpb.KV"];

interface Issued {
  readonly ca: RsaCa;
  readonly client: CertificateFiles;
}

async function issue(directory: string, name: string): Promise<Issued> {
  const ca = new RsaCa(directory, name);
  await ca.writeCa();
  return { ca, client: await ca.issue(`${name}-client`, {}) };
}

test("both clients read certificates again for the next connection", async (t) => {
  const directory = await temporaryDirectory(t);
  const [right, wrong] = [await issue(directory, "right"), await issue(directory, "wrong")];
  const names = { dns: ["localhost"], ip: ["127.0.0.1"] };
  const certificate = await right.ca.issue("server", names);
  const server = await startTlsServer("appliance", { ...right, directory, server: certificate });
  t.after(() => server.stop());
  const [caFile, certFile, keyFile] = ["ca", "cert", "key"].map((name) => join(directory, name));
  const place = async ({ ca, client }: Issued) => {
    await copyFile(ca.caFile, caFile!);
    await copyFile(client.cert, certFile!);
    await copyFile(client.key, keyFile!);
  };
  for (const ClientKind of [LightClient, Client]) {
    await place(wrong);
    const caller = new ClientKind({
      endpoints: [`https://${server.endpoint}`],
      tls: { caFile, certFile, keyFile },
      whenUnreachable: "fail",
    });
    t.after(() => caller.close());
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from("a") });
    const read = () => caller.unary(Range, request, { timeoutMs: 60_000 });
    await assert.rejects(read(), { message: /no endpoint can be reached/ });
    await place(right);
    assert.deepEqual((await read()).kvs, []);
  }
  await t.test("the library also takes them from memory", async () => {
    const tls = { ca: await readFile(caFile!, "utf8"), cert: await readFile(certFile!), key: await readFile(keyFile!) };
    const connect = (changes = {}) => new LibraryClient({ endpoints: server.endpoint, tls: { ...tls, ...changes } });
    await using client = connect();
    assert.equal(await client.get("a", { timeoutMs: 60_000 }), undefined);
    assert.throws(() => connect({ ca: caFile }), /Cannot use tls.ca: /);
    assert.throws(() => connect({ keyFile }), /both tls.key and tls.keyFile/);
    assert.throws(() => connect({ cert: undefined }), /must both be present\[key: tls.key, cert: \]/);
  });
});
