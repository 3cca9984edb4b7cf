// With --client-cert-auth a certificate names the v2 user, as in upstream etcd: the same requests with several
// certificates on both servers.
import assert from "node:assert/strict";
import { test } from "node:test";
import { TestAuthority } from "../../../src/client/core/testing/certificates.ts";
import { runCommand } from "../../support/command.ts";
import { officialMinor, requireOfficial } from "../../support/official.ts";
import type { ServerKind } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";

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
  if (requireOfficial(t, "etcd") === undefined || officialMinor() !== 4) return;
  const folder = await temporaryDirectory(t);
  const authority = new TestAuthority(folder);
  await authority.writeCa();
  const server = await authority.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
  const names = ["root", "ann", "stranger"];
  const issued = await Promise.all(names.map((name) => authority.issue(name, {})));
  const answersOf = async (kind: ServerKind): Promise<readonly string[]> => {
    const identity = { authority, server, client: issued[0]!, folder };
    const { endpoint, stop } = await startTlsServer(kind, identity, ["--enable-v2"]);
    t.after(stop);
    const answers: string[] = [];
    for (const [name, path, ...flags] of requests) {
      const { cert, key } = issued[names.indexOf(name)]!;
      const tls = ["--cacert", authority.caFile, "--cert", cert, "--key", key];
      const url = `https://${endpoint}/v2/${path}`;
      const args = ["-s", "-w", " %{http_code}", ...tls, ...flags, url];
      const { stdout } = await runCommand("curl", args);
      answers.push(`${name} ${path}: ${stdout.replace(/"(modifiedI|createdI|i)ndex":\d+/g, "")}`);
    }
    return answers;
  };
  const [ours, official] = await Promise.all([answersOf("ours"), answersOf("official")]);
  assert.deepEqual(ours, official);
  assert.equal(ours.filter((line) => line.endsWith(" 401")).length, 5);
});
