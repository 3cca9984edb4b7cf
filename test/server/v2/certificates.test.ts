// With --client-cert-auth a certificate names the v2 user, as in upstream etcd: the same requests with several
// certificates on both servers.
import assert from "node:assert/strict";
import { test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { runCommand } from "../../support/command.ts";
import type { ServerKind } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { requireUpstream, requireUpstreamMinor } from "../../support/upstream.ts";

const requests: readonly (readonly [name: string, path: string, ...flags: string[]])[] = [
  ["root", "auth/users/root", "-XPUT", "-d", '{"user":"root","password":"x"}'],
  ["root", "auth/users/ann", "-XPUT", "-d", '{"user":"ann","password":"x","roles":["r"]}'],
  [
    ...(["root", "auth/roles/r", "-XPUT", "-d"] as const),
    '{"role":"r","permissions":{"kv":{"read":["/a"],"write":[]}}}',
  ],
  ["root", "keys/a", "-XPUT", "-d", "value=1"],
  ["root", "auth/enable", "-XPUT"],
  [
    ...(["root", "auth/roles/guest", "-XPUT", "-d"] as const),
    '{"role":"guest","revoke":{"kv":{"read":["/*"],"write":["/*"]}}}',
  ],
  ["ann", "keys/a"],
  ["ann", "keys/b"],
  ["ann", "keys/a", "-XPUT", "-d", "value=2"],
  ["ann", "auth/users"],
  ["stranger", "keys/a"],
  ["stranger", "keys/a", "-u", "ann:x"],
  ["ann", "auth/enable", "-XDELETE"],
  ["root", "auth/enable", "-XDELETE"],
  ["stranger", "keys/a"],
];

test("a certificate names the v2 user", async (t) => {
  if (requireUpstream(t, "curl") === undefined) return;
  if (!requireUpstreamMinor(t, { max: 4 })) return;
  const directory = await temporaryDirectory(t);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const server = await ca.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
  const names = ["root", "ann", "stranger"];
  const issued = await Promise.all(names.map((name) => ca.issue(name, {})));
  const responsesOf = async (kind: ServerKind): Promise<readonly string[]> => {
    const identity = { ca, server, client: issued[0]!, directory };
    const { endpoint, stop } = await startTlsServer(kind, identity, ["--enable-v2"]);
    t.after(stop);
    const responses: string[] = [];
    for (const [name, path, ...flags] of requests) {
      const { cert, key } = issued[names.indexOf(name)]!;
      const tls = ["--cacert", ca.caFile, "--cert", cert, "--key", key];
      const url = `https://${endpoint}/v2/${path}`;
      const args = ["-s", "-w", " %{http_code}", ...tls, ...flags, url];
      const { stdout } = await runCommand("curl", args);
      responses.push(`${name} ${path}: ${stdout.replace(/"(modifiedI|createdI|i)ndex":\d+/g, "")}`);
    }
    return responses;
  };
  const [appliance, upstream] = await Promise.all([responsesOf("appliance"), responsesOf("upstream")]);
  assert.deepEqual(appliance, upstream);
  assert.equal(appliance.filter((line) => line.endsWith(" 401")).length, 5);
});
