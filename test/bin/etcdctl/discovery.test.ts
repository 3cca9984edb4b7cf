// Both etcdctl find servers in the DNS, with a DNS server of the test.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { requireNamespaces } from "../../support/cluster/network/ip.ts";
import { runCommand } from "../../support/command.ts";
import { withDnsZone, type Zone } from "../../support/dns-server.ts";
import { maskOutput } from "../../support/masks.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer, type TlsServer } from "../../support/tls-server.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import { etcdctlProgramOf } from "./session.ts";
import { asNewer } from "./versions.ts";

interface Place {
  readonly plain: TestServer;
  readonly secure: TlsServer;
  /** The certificates' directory. */
  readonly tls: string;
  /** Starts a program that uses the test's DNS server. */
  readonly launcher: readonly string[];
}

function portOf({ endpoint }: { readonly endpoint: string }): number {
  return Number(endpoint.split(":")[1]);
}

function zoneOf(plain: number, secure: number): Zone {
  const at = (port: number, target: string, priority = 0) => ({ priority, weight: 0, port, target });
  const insecure = at(plain, "m1.plain.test");
  const safe = at(secure, "m1.secure.test");
  return {
    srv: {
      "_etcd-client._tcp.plain.test": [insecure],
      "_etcd-client-blue._tcp.plain.test": [insecure],
      // Nobody listens at the server that is tried first.
      "_etcd-client._tcp.two.test": [at(plain, "m1.plain.test", 20), at(1, "m2.plain.test", 10)],
      "_etcd-client._tcp.nobody.test": [],
      "_etcd-client-ssl._tcp.secure.test": [safe],
      "_etcd-client-ssl-blue._tcp.secure.test": [safe],
      "_etcd-client-ssl._tcp.other.test": [safe],
      "_etcd-client-ssl._tcp.mixed.test": [safe],
      "_etcd-client._tcp.mixed.test": [insecure],
    },
    a: { "m1.plain.test": loopbackHost, "m2.plain.test": loopbackHost, "m1.secure.test": "127.0.0.1" },
  };
}

async function startPlace(t: TestContext, kind: ServerKind): Promise<Place> {
  const tls = await temporaryDirectory(t);
  const ca = new RsaCa(tls);
  await ca.writeCa();
  const server = await ca.issue("server", {
    // A discovered domain is the expected server name, if records without TLS are rejected.
    dns: ["secure.test", "m1.secure.test", "mixed.test"],
    ip: ["127.0.0.1"],
  });
  const client = await ca.issue("client", {});
  const [plain, secure] = await Promise.all([
    TestServer.start(kind),
    startTlsServer(kind, { ca, server, client, directory: tls }),
  ]);
  t.after(() => Promise.all([plain.stop(), secure.stop()]));
  const launcher = await withDnsZone(t, zoneOf(portOf(plain), portOf(secure)));
  return { plain, secure, tls, launcher };
}

const own = "--cacert=$tls/ca.pem --cert=$tls/client.crt --key=$tls/client.key";
const quick = "--command-timeout=400ms";

type Step = readonly [command: string, env?: Readonly<Record<string, string>>];

const steps: readonly Step[] = [
  ["put a 1 --discovery-srv=plain.test"],
  ["get a -d plain.test"],
  ["get a", { ETCDCTL_DISCOVERY_SRV: "plain.test" }],
  ["get a --discovery-srv=plain.test --discovery-srv-name=blue"],
  ["get a", { ETCDCTL_DISCOVERY_SRV: "plain.test", ETCDCTL_DISCOVERY_SRV_NAME: "blue" }],
  ["get a --discovery-srv=two.test"],
  ["get a --discovery-srv=plain.test --endpoints=127.0.0.1:1"],
  ["get a --discovery-srv=none.test"],
  ["get a --discovery-srv=none.test --endpoints=127.0.0.1:1"],
  ["get a --discovery-srv=nobody.test"],
  ["get a --discovery-srv=plain.test --discovery-srv-name=green"],
  ["watch a --discovery-srv=none.test"],
  [`put a 1 --discovery-srv=secure.test ${own}`],
  [`get a --discovery-srv=secure.test --insecure-discovery=false ${own}`],
  [`get a --discovery-srv=secure.test --discovery-srv-name=blue ${own}`],
  [`get a --discovery-srv=secure.test ${quick}`],
  [`get a --discovery-srv=other.test ${own}`],
  [`get a --discovery-srv=mixed.test --insecure-discovery=false ${own}`],
  ["get a --discovery-srv=plain.test --insecure-discovery=false --endpoints=$plain"],
];

/**
 * The certificate is not for the domain. With later libraries, as in new builds of 3.5 and 3.6, upstream etcdctl
 * ignores this.
 */
const ofAnotherDomain: Step = [`get a --discovery-srv=other.test --insecure-discovery=false ${own} ${quick}`];

async function transcript(tool: ServerKind, place: Place): Promise<string> {
  const { launcher, plain, secure, tls } = place;
  const [first, ...rest] = [...launcher, ...etcdctlProgramOf[tool]];
  const parts: string[] = [];
  const ofVersion = upstreamMinor() > 4 ? [] : [ofAnotherDomain];
  for (const [command, env = {}] of [...steps, ...ofVersion]) {
    const words = command.split(" ").map((word) => {
      return word.replace("$tls", tls).replace("$plain", plain.endpoint);
    });
    const { stdout, stderr, exit } = await runCommand(first!, [...rest, ...words], {
      env: { ETCDCTL_API: "3", ...env },
    });
    const output = maskOutput(command, stderr === "" ? stdout : `${stdout}-- stderr\n${stderr}`)
      .replaceAll(String(portOf(plain)), "<plain>")
      .replaceAll(String(portOf(secure)), "<secure>");
    parts.push(`$ etcdctl ${command}\n${output}exit ${exit}\n`);
  }
  return asNewer(parts.join(""));
}

test("both etcdctl find servers in the DNS", async (t) => {
  if (requireUpstream(t, "etcd") === undefined || !requireNamespaces(t)) return;
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const place = await startPlace(t, "upstream");
  const [upstream, appliance] = await Promise.all([transcript("upstream", place), transcript("appliance", place)]);
  assert.equal(appliance, upstream);
});

test("endpoint commands use the servers in the DNS, where upstream etcdctl uses its default", async (t) => {
  if (!requireNamespaces(t)) return;
  const { launcher, plain } = await startPlace(t, "appliance");
  const [first, ...rest] = [...launcher, ...etcdctlProgramOf.appliance];
  const args = [...rest, "endpoint", "health", "--discovery-srv=two.test"];
  const { stdout, stderr, exit } = await runCommand(first!, args);
  assert.match(stdout, new RegExp(`^http://m1.plain.test.:${portOf(plain)} is healthy: `));
  assert.match(stderr, /^http:\/\/m2.plain.test.:1 is unhealthy: /m);
  assert.equal(exit, 1);
});
