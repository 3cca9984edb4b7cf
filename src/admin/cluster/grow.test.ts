import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemberReport } from "../observe/member-report.ts";
import { type GrowObservation, type GrowOptions, listUnadded, planGrow } from "./grow.ts";

const fact = <T>(value: T) => ({ isKnown: true, value, source: "" }) as const;

/** Plans to add a machine to one member, whose URLs begin with these origins. */
function grow(client: string, peer: string, { allowsPlain = false, address = "10.0.0.1" } = {}): string[] {
  const urls = { clientUrls: [`${client}:2379`], peerUrls: [`${peer}:2380`] };
  const member = { id: 1n, name: "m1", isLearner: false, ...urls } as Partial<MemberReport>;
  const settings = { listenClientUrls: [], listenPeerUrls: [], listenClientHttpUrls: [], walDir: "" };
  const own = { member, settings: { settings } };
  const seen = { members: fact([member]), own: fact(own), ownAddress: fact(address), written: fact([]) };
  const { steps } = planGrow(seen as unknown as GrowObservation, {
    ...{ settingsFile: "/etc/etcd/etcd.conf", outDirectory: ".", dataDir: "/data", waits: true, allowsPlain },
    hosts: [{ name: "m2", address: address.replace(/1$/, "2") }],
    ports: { client: 2379, peer: 2380 },
  });
  return steps.flatMap((step) => ("peerUrl" in step ? [step.peerUrl] : []));
}

test("a member on localhost is opened to the network only with TLS, or with --tls=false", () => {
  const [plain, secure] = ["http://localhost", "https://localhost"];
  assert.throws(() => grow(plain, plain), /m1 listens on localhost without TLS.*enable-tls.*--tls=false/);
  assert.deepEqual(grow(plain, plain, { allowsPlain: true }), ["http://10.0.0.1:2380", "http://10.0.0.2:2380"]);
  assert.deepEqual(grow(secure, secure), ["https://10.0.0.1:2380", "https://10.0.0.2:2380"]);
  assert.deepEqual(grow(plain, plain, { address: "127.0.1.1" }), ["http://127.0.1.1:2380", "http://127.0.1.2:2380"]);
});

test("a cluster on the network keeps its scheme, and a new member is not its only one to serve clients without TLS", () => {
  const [plain, secure] = ["http://10.0.0.1", "https://10.0.0.1"];
  assert.deepEqual(grow(plain, plain), ["http://10.0.0.2:2380"]);
  assert.deepEqual(grow(secure, secure, { allowsPlain: true }), ["https://10.0.0.2:2380"]);
  assert.throws(() => grow(secure, plain), /use TLS only for clients/);
  assert.deepEqual(grow(secure, plain, { allowsPlain: true }), ["http://10.0.0.2:2380"]);
});

test("--no-wait has its result once the machine's peer URL is listed, wherever the join file is", () => {
  const options = { hosts: [{ name: "m2", address: "10.0.0.2" }], ports: { peer: 2380 } } as unknown as GrowOptions;
  const listWith = (url: string) => listUnadded([{ name: "", peerUrls: [url] } as unknown as MemberReport], options);
  assert.deepEqual(listWith("https://10.0.0.2:2380"), []);
  assert.deepEqual(listWith("https://10.0.0.2:2381"), ["m2 is not a member"]);
});
