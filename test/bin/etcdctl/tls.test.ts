// Both etcdctl at servers that require certificates: at upstream etcd and at the appliance, the appliance's etcdctl
// prints what upstream etcdctl prints at upstream etcd.
import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { runCommand } from "../../support/command.ts";
import type { ServerKind } from "../../support/server.ts";
import { startTlsServer, type TlsIdentity } from "../../support/tls-server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { etcdctlOf, etcdctlProgramOf, type Scenario, transcriptOf } from "./session.ts";
import { scenariosByTier } from "./steps.ts";
import { tlsScenarios } from "./tls-scenarios.ts";
import { asNewer } from "./versions.ts";

const past = { fromSeconds: -7_200, toSeconds: -3_600 };

interface Certificates extends TlsIdentity {
  /** The directory with all certificates. */
  readonly tls: string;
}

/** A CA, and certificates of a server, of a client, an expired one, and one of another CA. */
async function makeCertificates(): Promise<Certificates> {
  const directory = await mkdtemp(join(tmpdir(), "etcd-test-tls-"));
  const tls = join(directory, "tls");
  await mkdir(tls);
  const ca = new RsaCa(tls);
  const other = new RsaCa(tls, "other");
  await Promise.all([ca.writeCa(), other.writeCa()]);
  const server = await ca.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
  const client = await ca.issue("client", {});
  await ca.issue("expired", { validity: past });
  await other.issue("stranger", {});
  return { directory, tls, ca, server, client };
}

let identity: Certificates;
before(async () => {
  identity = await makeCertificates();
});
after(() => rm(identity.directory, { recursive: true, force: true }));

/** Upstream etcdctl reads any PEM block; the appliance's names the file without a block of the required kind. */
function withoutKindOfBlock(text: string): string {
  return text.replace(
    /^Error: (x509: malformed tbs certificate|tls: failed to find certificate PEM data .*|Cannot use .*: no (certificate|private key) found: the file contains .*)$/gm,
    "Error: <another kind of PEM block>",
  );
}

async function transcript(tool: ServerKind, kind: ServerKind, scenario: Scenario): Promise<string> {
  const server = await startTlsServer(kind, identity);
  const out = await mkdtemp(join(identity.directory, "out-"));
  const places = { $tls: identity.tls, $out: out };
  try {
    const { endpoint } = server;
    const text = await transcriptOf({ endpoint, places }, scenario, etcdctlOf[tool]);
    return withoutKindOfBlock(asNewer(text));
  } finally {
    await server.stop();
  }
}

/** Where the appliance's etcdctl runs. */
const servers = byTier<readonly ServerKind[]>({ gate: ["appliance"], full: ["appliance", "upstream"] });

const scenarios = scenariosByTier(tlsScenarios, [
  "a client with a certificate is served, whatever the command",
  "a client with an expired or unknown certificate is refused",
  "a client that does not verify the server's certificate still needs its own",
]);

for (const scenario of scenarios) {
  test(`both etcdctl, with TLS: ${scenario.name}`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    if (requireUpstream(t, "etcdctl") === undefined) return;
    const [upstream, ...others] = await Promise.all([
      transcript("upstream", "upstream", scenario),
      ...servers.map((server) => transcript("appliance", server, scenario)),
    ]);
    assert.doesNotMatch(upstream, /\(unexpected\)/);
    for (const other of others) assert.equal(other, upstream);
  });
}

test("both etcdctl, with TLS: without --cacert the system's CAs are used", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const server = await startTlsServer("upstream", identity);
  t.after(() => server.stop());
  const { cert, key } = identity.client;
  const args = ["put", "a", "1", `--endpoints=https://${server.endpoint}`, `--cert=${cert}`, `--key=${key}`];
  const env = { ETCDCTL_API: "3", SSL_CERT_FILE: identity.ca.caFile };
  for (const kind of ["upstream", "appliance"] as const) {
    const [program, ...own] = etcdctlProgramOf[kind];
    const { stdout, exit } = await runCommand(program, [...own, ...args], { env });
    assert.deepEqual({ stdout, exit }, { stdout: "OK\n", exit: 0 }, kind);
  }
});
