import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { ProxyProcess } from "../../proxy/reverse/support/proxy-process.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { loopbackPlace } from "../../support/cluster/member.ts";
import { runCommand } from "../../support/command.ts";
import { getText } from "../../support/get-text.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const listenTwice = (address: string) => `--listen-client-urls=http://${address},https://${address},http://${address}`;

test("an address that is named with http and https serves both, on a member and on a proxy", async (t) => {
  const ca = await TestCa.create(t);
  const tls = { caFile: ca.caFile, ...(await ca.issue("all", { hosts: [loopbackHost] })) };
  const files = [`--cert-file=${tls.cert}`, `--key-file=${tls.key}`, `--trusted-ca-file=${ca.caFile}`];
  const place = await loopbackPlace();
  const args = [listenTwice(place.client), ...files];
  const [etcd, ...etcdArgs] = ownCommand("etcd");
  const others = [`--data-dir=${await temporaryDirectory(t)}`, `--listen-peer-urls=http://${place.peer}`];
  const advertised = `--advertise-client-urls=http://${place.client}`;
  const checked = await runCommand(etcd, [...etcdArgs, "--check-config", ...args, ...others, advertised]);
  assert.equal(checked.exit, 0, checked.stdout);
  await Cluster.with({ members: [{ kind: "appliance", place, args }] }, async () => {
    const address = await freeAddress();
    const proxy = await ProxyProcess.start({
      endpoint: address,
      args: [`--proxy-endpoints=http://${place.client}`, listenTwice(address), ...files],
    });
    t.after(() => proxy.dispose());
    const [etcdctl, ...start] = ownCommand("etcdctl");
    for (const endpoint of [place.client, address]) {
      for (const url of [`http://${endpoint}`, `https://${endpoint}`]) {
        const isTls = url.startsWith("https");
        assert.equal((await getText(`${url}/health`, isTls ? { tls } : {}))?.status, 200, url);
        const own = isTls ? [`--cacert=${ca.caFile}`, `--cert=${tls.cert}`, `--key=${tls.key}`] : [];
        const { stdout, stderr } = await runCommand(etcdctl, [...start, `--endpoints=${url}`, ...own, "put", "k", "v"]);
        assert.equal(stdout, "OK\n", `${url}: ${stderr}`);
      }
    }
  });
});
