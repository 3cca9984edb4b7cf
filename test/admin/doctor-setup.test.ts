// What doctor and `etcd --check-config` say about a running member whose settings were written by hand.
// @weight core
import assert from "node:assert/strict";
import { appendFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import type { Finding } from "../../src/platform/base/index.ts";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { TestCa } from "../../src/platform/tls/testing/test-ca.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { runCommand } from "../support/command.ts";
import { Host, hangTimeout } from "../support/hosts/host.ts";
import { ownCommand } from "../support/own-command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

test("missing compaction and a renewed peer certificate without clientAuth are reported until they end", async (t) => {
  let running: Host | undefined;
  t.after(() => running?.stop());
  const ports = { client: await reservePort(), peer: await reservePort() };
  const host = new Host({ name: "m1", address: "127.0.0.1", ports, directory: await temporaryDirectory(t) });
  running = host;
  const ca = await TestCa.create(t);
  const { cert, key } = await ca.issue("peer");
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${ports.client}`, `https://127.0.0.1:${ports.peer}`];
  const settings = {
    ...{ NAME: "m1", DATA_DIR: host.at("data"), LISTEN_CLIENT_URLS: clientUrl, ADVERTISE_CLIENT_URLS: clientUrl },
    ...{ LISTEN_PEER_URLS: peerUrl, INITIAL_ADVERTISE_PEER_URLS: peerUrl },
    ...{ PEER_CERT_FILE: cert, PEER_KEY_FILE: key, PEER_TRUSTED_CA_FILE: ca.caFile },
  };
  const file = host.at("etcd.conf");
  writeFileSync(file, "");
  for (const [name, value] of Object.entries(settings)) appendFileSync(file, `ETCD_${name}=${value}\n`);
  host.start();
  const awaitCodes = (...expected: string[]) =>
    eventually(
      `doctor reports ${expected}`,
      async () => {
        const findings: Finding[] = JSON.parse((await host.tryCtl(["doctor", "-w", "json"])).stdout);
        const codes = findings.flatMap(({ code }) => /quorum-ok|rejected|compaction|unrestricted/.exec(code!) ?? []);
        assert.deepEqual(codes.sort(), [...expected, "quorum-ok"].sort());
        return true;
      },
      hangTimeout,
    );
  const [program, ...own] = ownCommand("etcd");
  const check = async () => (await runCommand(program, [...own, "--config-file", file, "--check-config"], {})).stdout;
  await awaitCodes("compaction");
  assert.doesNotMatch(await check(), /reject/);

  await host.ctl("put", "a", "1", ...host.plainFlags);
  await host.ctl("compaction", "2", ...host.plainFlags);
  await ca.issue("peer", { usages: ["serverAuth"] });
  assert.match(await check(), /^warning .*--peer-cert-file: its extended key usage lacks clientAuth/m);
  await awaitCodes("rejected");
  await ca.issue("peer");
  await awaitCodes();
});
