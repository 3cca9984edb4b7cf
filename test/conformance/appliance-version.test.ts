// The appliance's release and commit are visible beside upstream's fields, and upstream's programs are not affected.
// @mixed-versions
import assert from "node:assert/strict";
import { test } from "node:test";
import { applianceVersion, etcdVersion } from "../../src/platform/base/index.ts";
import { startSubProgram } from "../proxy/grpc/support/sub-program.ts";
import { startProxiedServer } from "../proxy/reverse/support/proxied-server.ts";
import { runCommand } from "../support/command.ts";
import { ownCommand } from "../support/own-command.ts";
import { TestServer } from "../support/server.ts";
import { requireUpstream } from "../support/upstream.ts";

async function output([program, ...own]: readonly [string, ...string[]], ...args: string[]): Promise<string> {
  const { exit, stdout, stderr } = await runCommand(program, [...own, ...args]);
  assert.equal(exit, 0, stderr);
  return stdout;
}

const status = (endpoints: string, format: string) =>
  output(ownCommand("etcdctl"), "--endpoints", endpoints, "endpoint", "status", "-w", format);

const commit = /^Git SHA: (.+)$/m.exec(await output(ownCommand("etcd"), "--version"))![1]!;

test("all programs print the release and the commit that the build has embedded", async () => {
  assert.match(commit, process.env.APPLIANCE_TEST_BUILD ? /^(test|[0-9a-f]{12}(-modified)?)$/ : /^source$/);
  for (const name of ["etcdctl", "etcdutl"] as const) {
    const own = `Appliance Version: ${applianceVersion}\nGit SHA: ${commit}\n`;
    assert.equal(
      await output(ownCommand(name), "version"),
      `${name} version: ${etcdVersion}\nAPI version: 3.7\n${own}`,
    );
  }
});

test("a member reports them in /version, the metrics and its status, also through the proxies", async (t) => {
  const { server, proxy } = await startProxiedServer(t, "appliance");
  const { endpoint } = server;
  const fetchText = async (path: string, init: RequestInit = {}) =>
    (await fetch(`http://${endpoint}${path}`, init)).text();
  const versions = JSON.parse(await fetchText("/version"));
  assert.deepEqual(
    [versions.etcdserver, versions.applianceVersion, versions.applianceCommit],
    [etcdVersion, applianceVersion, commit],
  );
  const label = `appliance_version="${applianceVersion}"`;
  assert.deepEqual((await fetchText("/metrics")).match(/^etcd_server_appliance_.*/gm), [
    `etcd_server_appliance_version{${label}} 1`,
    `etcd_server_appliance_build_info{appliance_commit="${commit}",${label}} 1`,
  ]);

  const grpcProxy = await startSubProgram(t, "grpc-proxy", ["--endpoints", endpoint]);
  const gateway = await startSubProgram(t, "gateway", ["--endpoints", endpoint]);
  for (const through of [endpoint, proxy.url, grpcProxy.address, gateway.address]) {
    const [{ Status }] = JSON.parse(await status(through, "json"));
    assert.deepEqual([Status.version, Status.appliance], [etcdVersion, { version: applianceVersion, commit }], through);
  }
  const fields = await status(endpoint, "fields");
  assert.ok(fields.endsWith(`"ApplianceVersion" : "${applianceVersion}"\n"ApplianceCommit" : "${commit}"\n\n`), fields);
  assert.equal((await status(endpoint, "simple")).split(", ").length, 10);
  assert.doesNotMatch(await fetchText("/v3/maintenance/status", { method: "POST", body: "{}" }), /appliance/);
});

test("an upstream member ignores the request for them, and has empty cells in the table", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const [upstream, appliance] = [await TestServer.start("upstream"), await TestServer.start("appliance")];
  t.after(() => Promise.all([upstream.stop(), appliance.stop()]));
  assert.doesNotMatch(await status(upstream.endpoint, "table"), /APPLIANCE/);
  const rows = (await status(`${upstream.endpoint},${appliance.endpoint}`, "table")).match(/^\|.*/gm)!;
  assert.deepEqual(
    rows.map((row) =>
      row
        .split("|")
        .slice(-3, -1)
        .map((cell) => cell.trim()),
    ),
    [
      ["APPLIANCE VERSION", "APPLIANCE COMMIT"],
      ["", ""],
      [applianceVersion, commit],
    ],
  );
});
