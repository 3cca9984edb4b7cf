// HTTP_PROXY and HTTPS_PROXY. Hosts below `.test` are known only to the HTTP proxy.
import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { loopbackPlace, type MemberSpec } from "../../support/cluster/member.ts";
import { Conversation, runCommand } from "../../support/command.ts";
import { startHttpProxy } from "../../support/http-proxy.ts";
import { ownCommand } from "../../support/own-command.ts";
import { requireUpstream } from "../../support/upstream.ts";

const byName = (address: string) => address.replace(loopbackHost, "member.test");

for (const scheme of ["http", "https"] as const) {
  test(`members and etcdctl reach ${scheme} URLs through the HTTP proxy, as upstream's do`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    const proxy = await startHttpProxy(t, () => loopbackHost);
    const variable = `${scheme.toUpperCase()}_PROXY`;
    const ca = await TestCa.create(t);
    const hosts = ["member.test", loopbackHost, "127.0.0.1", "localhost"];
    const tls = { caFile: ca.caFile, ...(await ca.issue("all", { hosts })) };
    const places = [await loopbackPlace(), await loopbackPlace()];
    const peerUrls = places.map(({ peer }) => `${scheme}://${byName(peer)}`);
    const members = (["appliance", "upstream"] as const).map(
      (kind, at): MemberSpec => ({
        kind,
        ...(scheme === "https" && { tls }),
        place: { ...places[at]!, launcher: ["/usr/bin/env", `${variable}=${proxy.url}`] },
        args: [
          `--initial-advertise-peer-urls=${peerUrls[at]}`,
          `--initial-cluster=m1=${peerUrls[0]},m2=${peerUrls[1]}`,
        ],
      }),
    );
    await Cluster.with({ members }, async ({ members: [member] }) => {
      const [program, ...start] = ownCommand("etcdctl");
      const files = scheme === "https" ? [`--cacert=${ca.caFile}`, `--cert=${tls.cert}`, `--key=${tls.key}`] : [];
      const args = [...start, ...files, `--endpoints=${byName(member!.clientUrl)}`];
      // gRPC uses this variable with and without TLS.
      const env = { HTTPS_PROXY: proxy.url.replace("//", "//user:p%40ss@"), NO_PROXY: "other.test" };
      const put = await runCommand(program, [...args, "put", "k", "v"], { env });
      assert.equal(put.stdout, "OK\n", put.stderr);
      const watch = new Conversation(program, [...args, "watch", "--rev=1", "k"], { env });
      await watch.until(/PUT\nk\nv\n/);
      watch.kill("SIGKILL");
      assert.ok(proxy.authorizations.has(`Basic ${btoa("user:p@ss")}`));

      // Loopback addresses are reached directly, also by streams.
      const direct = [...start, ...files, `--endpoints=${member!.clientUrl}`, "watch", "--rev=1", "k"];
      const local = new Conversation(program, direct, { env: { https_proxy: proxy.url, http_proxy: proxy.url } });
      await local.until(/PUT\nk\nv\n/);
      local.kill("SIGKILL");
      assert.doesNotMatch([...proxy.requests].join(), /127\./);
    });
  });
}
