// make-mirror to a destination that requires a client certificate, with the --dest-… flags of both etcdctl.
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, type TestContext, test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { Conversation } from "../../support/command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { startTlsServer, type TlsIdentity } from "../../support/tls-server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { etcdctlOf, etcdctlProgramOf } from "./session.ts";

const kinds: readonly ServerKind[] = ["upstream", "appliance"];
const env = { ETCDCTL_API: "3" };

interface Certificates extends TlsIdentity {
  /** The certificate of a CA that the servers do not know. */
  readonly otherCa: string;
}

let identity: Certificates;
before(async () => {
  const directory = await mkdtemp(join(tmpdir(), "etcd-test-mirror-tls-"));
  const ca = new RsaCa(directory);
  const other = new RsaCa(directory, "other");
  await Promise.all([ca.writeCa(), other.writeCa()]);
  const server = await ca.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
  const client = await ca.issue("client", {});
  identity = { directory, ca, server, client, otherCa: other.caFile };
});
after(() => rm(identity.directory, { recursive: true, force: true }));

/** A source with one key. */
async function startSource(t: TestContext): Promise<string> {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const { endpoint } = server;
  const put = await etcdctlOf.appliance(["--endpoints", endpoint, "put", "k", "v"], { env });
  assert.equal(put.exit, 0, put.stderr);
  return endpoint;
}

async function startDestination(t: TestContext, kind: ServerKind): Promise<string> {
  const { endpoint, stop } = await startTlsServer(kind, identity);
  t.after(stop);
  return endpoint;
}

/** Its output on either stream goes to standard output. */
function startMirror(t: TestContext, tool: ServerKind, words: readonly string[]): Conversation {
  const command = [...etcdctlProgramOf[tool], ...words];
  const mirror = new Conversation("/bin/sh", ["-c", 'exec "$@" 2>&1', "sh", ...command], { env });
  t.after(() => mirror.kill("SIGKILL"));
  return mirror;
}

const destinationFiles = ({ ca, client }: TlsIdentity): string[] => [
  "--dest-cacert",
  ca.caFile,
  "--dest-cert",
  client.cert,
  "--dest-key",
  client.key,
];

/** Resolves when the destination has the key. */
async function arrived(endpoint: string): Promise<void> {
  const { ca, client } = identity;
  const files = ["--cacert", ca.caFile, "--cert", client.cert, "--key", client.key];
  const [program, ...own] = etcdctlProgramOf.appliance;
  const words = [...own, "--endpoints", endpoint, ...files, "watch", "k", "--rev=1"];
  const watch = new Conversation(program, words, { env });
  await watch.until(/^PUT\nk\nv\n$/);
  watch.kill("SIGINT");
  await watch.end();
}

const ways: readonly { readonly name: string; readonly more: string[]; readonly scheme: string }[] = [
  { name: "only its files", more: [], scheme: "" },
  { name: "--dest-insecure-transport=false", more: ["--dest-insecure-transport=false"], scheme: "" },
  { name: "an https endpoint", more: [], scheme: "https://" },
];

for (const kind of byTier<readonly ServerKind[]>({ gate: ["appliance"], full: kinds })) {
  for (const { name, more, scheme } of byTier({ gate: ways.slice(0, 1), full: ways })) {
    test(`both etcdctl mirror to ${kind} etcd with TLS, by ${name}`, async (t) => {
      if (requireUpstream(t, "etcd") === undefined) return;
      if (requireUpstream(t, "etcdctl") === undefined) return;
      const source = await startSource(t);
      for (const tool of kinds) {
        const destination = await startDestination(t, kind);
        const flags = [...destinationFiles(identity), ...more];
        const words = ["--endpoints", source, "make-mirror", ...flags, `${scheme}${destination}`];
        const mirror = startMirror(t, tool, words);
        await arrived(destination);
        mirror.kill("SIGINT");
        const { exit } = await mirror.end();
        assert.equal(exit, tool === "appliance" ? 5 : "SIGINT");
      }
    });
  }
}

test("unusable files for the destination are rejected by both etcdctl alike", async (t) => {
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const { client, directory } = identity;
  for (const flags of [
    ["--dest-key", client.key],
    ["--dest-cacert", join(directory, "none.pem")],
  ]) {
    const words = ["make-mirror", ...flags, "127.0.0.1:1"];
    const [upstream, appliance] = await Promise.all(kinds.map((tool) => startMirror(t, tool, words).end()));
    assert.equal(appliance!.exit, 128);
    assert.deepEqual(appliance, upstream);
  }
});

test("while TLS with the destination fails, the reason is printed and the connection is retried", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const source = await startSource(t);
  const destination = await startDestination(t, "upstream");
  const { client, otherCa } = identity;
  const certificate = ["--dest-cert", client.cert, "--dest-key", client.key];
  const ways = [["--dest-insecure-transport=false"], ["--dest-cacert", otherCa, ...certificate]];
  for (const flags of ways) {
    const words = ["--endpoints", source, "--command-timeout=3s", "make-mirror", ...flags];
    const mirror = startMirror(t, "appliance", [...words, destination]);
    await mirror.until(/x509: certificate signed by unknown authority[\s\S]*; retrying\n/);
    mirror.kill("SIGINT");
    assert.equal((await mirror.end()).exit, 5);
  }
});

test("the source's certificate is not presented to the destination", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const { ca, client } = identity;
  const { endpoint: source, stop } = await startTlsServer("upstream", identity);
  t.after(stop);
  const files = ["--cacert", ca.caFile, "--cert", client.cert, "--key", client.key];
  const at = ["--endpoints", source, ...files];
  const put = await etcdctlOf.appliance([...at, "put", "k", "v"], { env });
  assert.equal(put.exit, 0, put.stderr);
  // Without TLS: a server that was dialled with TLS would not respond.
  const destination = await TestServer.start("appliance");
  t.after(() => destination.stop());
  const mirror = startMirror(t, "appliance", [...at, "make-mirror", destination.endpoint]);
  const [program, ...own] = etcdctlProgramOf.appliance;
  const words = [...own, "--endpoints", destination.endpoint, "watch", "k", "--rev=1"];
  const watch = new Conversation(program, words, { env });
  t.after(() => watch.kill("SIGKILL"));
  await watch.until(/^PUT\nk\nv\n$/);
  mirror.kill("SIGINT");
  assert.equal((await mirror.end()).exit, 5);
});
