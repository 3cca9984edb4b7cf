// Goal: with --client-cert-auth the CN of a client's certificate is its user, as in upstream etcd. Method: the
// same commands with several certificates on both servers; the output must be equal.
import assert from "node:assert/strict";
import { test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { runCommand } from "../../support/command.ts";
import type { ServerKind } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { requireUpstream, upstreamEtcdctl } from "../../support/upstream.ts";

/** The certificate that a command is run with, and the command. */
const commands: readonly (readonly [name: string, command: string])[] = [
  ["root", "user add root --no-password"],
  ["root", "user grant-role root root"],
  ["root", "user add ann --no-password"],
  ["root", "role add reader"],
  ["root", "role grant-permission reader read a"],
  ["root", "user grant-role ann reader"],
  ["root", "auth enable"],
  ["root", "put a 1"],
  ["ann", "get a"],
  ["ann", "put a 2"],
  ["ann", "get b"],
  ["ann", "user list"],
  ["stranger", "get a"],
  ["ann", "--user root:x get a"],
  ["root", "auth disable"],
  ["stranger", "get a"],
];

test("a certificate's CN is the user, as in upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined || requireUpstream(t, "etcdctl") === undefined) return;
  const directory = await temporaryDirectory(t);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const server = await ca.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
  const [root, ann, stranger] = await Promise.all(["root", "ann", "stranger"].map((name) => ca.issue(name, {})));
  const certificates = { root: root!, ann: ann!, stranger: stranger! };
  const transcriptOf = async (kind: ServerKind): Promise<readonly string[]> => {
    const identity = { ca, server, client: root!, directory };
    const { endpoint, stop } = await startTlsServer(kind, identity);
    t.after(stop);
    const transcript: string[] = [];
    for (const [name, command] of commands) {
      const { cert, key } = certificates[name as keyof typeof certificates];
      const flags = ["--endpoints", `https://${endpoint}`, "--cacert", ca.caFile];
      const args = [...flags, "--cert", cert, "--key", key, ...command.split(" ")];
      const env = { ETCDCTL_API: "3" };
      const { exit, stdout, stderr } = await runCommand(upstreamEtcdctl, args, { env });
      const error = /^Error: (.*)$/m.exec(stderr)?.[1] ?? "";
      transcript.push(`${name}: ${command}: ${exit} ${stdout.trim()}${error}`);
    }
    return transcript;
  };
  const [appliance, upstream] = await Promise.all([transcriptOf("appliance"), transcriptOf("upstream")]);
  assert.deepEqual(appliance, upstream);
  const denied = appliance.filter((line) => line.includes("permission denied"));
  assert.deepEqual(
    denied.map((line) => line.split(": ", 2).join(": ")),
    ["ann: put a 2", "ann: get b", "ann: user list", "stranger: get a"],
  );
});
