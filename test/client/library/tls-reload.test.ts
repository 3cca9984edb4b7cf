// Certificates that are replaced while a program runs: it uses them for its next connection.
import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { Client } from "../../../src/client/core/index.ts";
import { type CertificateFiles, TestCa } from "../../../src/client/core/testing/certificates.ts";
import { LightClient } from "../../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";

const { Range } = services["etcdserverpb.KV"];

interface Issued {
  readonly ca: TestCa;
  readonly client: CertificateFiles;
}

async function issue(directory: string, name: string): Promise<Issued> {
  const ca = new TestCa(directory, name);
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
});
