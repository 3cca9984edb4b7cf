// How `etcdctl cluster recover` finds the survivors and compares their logs. The recovery itself is tested in
// test/admin/cluster.
import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { type AddressInfo, createServer as createListener } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { runEtcdctl } from "./commands.ts";

/** Breaks every connection. */
async function lostUrl(t: TestContext): Promise<string> {
  const server = createListener((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

interface Has {
  readonly lastTerm: number;
  readonly lastIndex: number;
}

interface Mock {
  /** Absent: it runs upstream etcd. */
  readonly has?: Has | undefined;
  readonly candidates?: () => readonly unknown[];
  readonly members?: () => string;
  readonly clusterId?: string | undefined;
}

/** The peer address of a member. */
async function peerUrlOf(t: TestContext, id: number, { candidates, has, members, clusterId = "c1" }: Mock) {
  const server = createServer(({ url }, response) => {
    const member = id.toString(16);
    const state = { member, leader: "0", revision: 7, ...has, candidates: candidates?.() };
    const responses = new Map([
      ["/members", members?.() ?? "[]"],
      ["/version", JSON.stringify({ etcdserver: "3.5.35" })],
      ...(has === undefined ? [] : ([["/appliance/state", JSON.stringify(state)]] as const)),
    ]);
    const body = responses.get(url!);
    response.writeHead(body === undefined ? 404 : 200, { "x-etcd-cluster-id": clusterId }).end(body);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

interface Other {
  /** Absent: it runs upstream etcd. */
  readonly has?: Has;
  /** The log position in its vote request to m1. */
  readonly asked?: Has & { readonly agoMs: number };
  readonly clusterId?: string;
}

/** Four members, of which m1 is that of this machine, and m3 and m4 are lost. */
async function recover(t: TestContext, { asked, has, clusterId }: Other, ...flags: string[]) {
  const nobody = await lostUrl(t);
  const second = await peerUrlOf(t, 2, { has, clusterId });
  let own = "";
  const members = () =>
    JSON.stringify(
      [own, second, nobody, nobody].map((peerUrl, at) => ({
        id: at + 1,
        name: `m${at + 1}`,
        peerURLs: [peerUrl],
        clientURLs: [nobody],
      })),
    );
  const candidates = () => (asked === undefined ? [] : [{ member: "2", ...asked }]);
  own = await peerUrlOf(t, 1, { has: { lastTerm: 3, lastIndex: 20 }, candidates, members });
  const directory = await mkdtemp(join(tmpdir(), "etcd-recover-"));
  t.after(() => rm(directory, { recursive: true }));
  const file = join(directory, "etcd.conf");
  await writeFile(file, `ETCD_NAME=m1\nETCD_LISTEN_PEER_URLS=${own}\n`);
  const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: nobody } });
  const exit = await runEtcdctl(["cluster", "recover", "--dry-run", "--file", file, ...flags], io);
  return { exit, text: io.stdoutText + io.stderrText };
}

const others = [
  [{ lastTerm: 3, lastIndex: 21 }, true],
  [{ lastTerm: 4, lastIndex: 5 }, true],
  [{ lastTerm: 2, lastIndex: 90 }, false],
  [{ lastTerm: 3, lastIndex: 20 }, false],
] as const;

test("the survivor with the longer log of the later term is ahead", async (t) => {
  for (const [has, isAhead] of others) {
    const { exit, text } = await recover(t, { has });
    assert.equal(exit, isAhead ? 1 : 0, text);
    if (isAhead) assert.match(text, /m2 \(127.0.0.1\) is ahead: it has log index .* run this/);
    else assert.match(text, /add m2 .* as a learner.*\n.*their old data: m3 \(127.0.0.1\), m4/);
  }
});

test("the log position of an upstream survivor is read from its vote requests", async (t) => {
  for (const [has, isAhead] of others) {
    const { exit, text } = await recover(t, { asked: { ...has, agoMs: 0 } });
    assert.equal(exit, isAhead ? 1 : 0, text);
    if (isAhead) assert.match(text, /m2 \(127.0.0.1\) is ahead: .*; import its data into an appl/);
    else assert.match(text, /downgrade the cluster to 3.5.*\n.*add m2 .* as a learner/);
  }
});

test("an upstream survivor with an unknown log position is removed only with --without", async (t) => {
  const before = { lastTerm: 3, lastIndex: 19, agoMs: 60_000 };
  const refused = await recover(t, { asked: before }, "--wait", "1s");
  assert.equal(refused.exit, 1);
  assert.match(refused.text, /m2 .* runs upstream etcd, .* import its data .* --without m2 loses any writes/);
  const { exit, text } = await recover(t, {}, "--without", "m2");
  assert.equal(exit, 0, text);
  assert.match(text, /never restart them with their old data: m2 \(127.0.0.1\), m3/);
});

test("a member of another cluster at a survivor's address is no survivor", async (t) => {
  for (const other of [{ has: { lastTerm: 9, lastIndex: 90 } }, {}]) {
    const { exit, text } = await recover(t, { ...other, clusterId: "c2" });
    assert.equal(exit, 0, text);
    assert.match(text, /never restart them with their old data: m2 \(127.0.0.1\), m3/);
  }
});
