// `etcdctl console` over https, at a server that requires certificates.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import type { ConsoleCertificates, ConsoleHost } from "../../../src/console/index.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { base64, ConsoleAddress, startConsole } from "./console-program.ts";

test("the page and the cluster have certificates of their own", async (t) => {
  const directory = await temporaryDirectory(t);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const server = await ca.issue("server", { dns: ["localhost"], ip: [loopbackHost, "127.0.0.1"] });
  const client = await ca.issue("client", {});
  const [listen, peer] = [await freeAddress(), await freeAddress()];
  const url = `https://${listen}`;
  const member = new EtcdProcess([
    ...ownCommand("etcd"),
    "--data-dir",
    `${directory}/data`,
    "--listen-client-urls",
    url,
    "--advertise-client-urls",
    url,
    "--listen-peer-urls",
    `http://${peer}`,
    "--initial-advertise-peer-urls",
    `http://${peer}`,
    "--initial-cluster",
    `default=http://${peer}`,
    "--cert-file",
    server.cert,
    "--key-file",
    server.key,
    "--trusted-ca-file",
    ca.caFile,
    "--client-cert-auth",
  ]);
  t.after(() => member.stop());
  const isServing = await member.log.shows(/ready to serve client requests/, { from: 0 });
  assert.ok(isServing, member.log.tail);
  const { page, interrupt } = await startConsole(
    [
      "--endpoints",
      url,
      "--cacert",
      ca.caFile,
      "--cert",
      client.cert,
      "--key",
      client.key,
      "--cert-file",
      server.cert,
      "--key-file",
      server.key,
    ],
    { ca: await readFile(ca.caFile) },
  );
  t.after(interrupt);
  assert.match(page.url, /^https:.*\?password=/);
  // A client that speaks no TLS harms nobody else.
  await assert.rejects(new ConsoleAddress(page.url.replace("https:", "http:")).request("./"));
  // The certificate of the command is a right that the page gets.
  assert.equal((await page.request("api/host")).status, 401);
  await page.enter();

  const key = base64("a");
  await page.json("../v3/kv/put", { body: { key } });
  assert.equal((await page.json("../v3/kv/range", { body: { key } })).count, "1");
  const { certificates } = await page.json<ConsoleCertificates>("api/certificates");
  const [shown] = certificates.filter(({ holder }) => holder === url);
  assert.deepEqual(shown?.hosts, ["localhost", loopbackHost, "127.0.0.1"]);
  assert.ok(shown.daysLeft >= 0 && !shown.isRevoked);

  // With authentication, the page shows the user of the certificate.
  assert.equal((await page.json<ConsoleHost>("api/host")).user, undefined);
  for (const name of ["root", "client"]) await page.json("../v3/auth/user/add", { body: { name, password: "x" } });
  await page.json("../v3/auth/user/grant", { body: { user: "root", role: "root" } });
  await page.json("../v3/auth/enable", { body: {} });
  assert.partialDeepStrictEqual(await page.json("api/host"), { user: "client", needsLogin: false });
});
