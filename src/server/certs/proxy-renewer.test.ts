import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { Agent, createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Ca } from "../../admin/certs/ca.ts";
import { FileWriter } from "../../admin/certs/file-writer.ts";
import { proxyFilesIn, writePairs, writeTrust } from "../../admin/certs/holder-files.ts";
import { dayMs } from "../../admin/certs/signing.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import type { Settings } from "../../platform/config/index.ts";
import { proxyRetryMs, proxyTimeoutMs, quietIntervalsMax } from "./limits.ts";
import { ProxyRenewer } from "./proxy-renewer.ts";
import { replacePair } from "./spare-certificates.ts";

const intervalMs = 30_000;
const members = ["https://m1.test", "https://m2.test", "https://m3.test"];

/** One plain HTTP server stands for all members. `poll` fires the renewer's timer, and returns the queried hosts. */
async function startRenewer(t: TestContext, name = "p1") {
  const directory = await mkdtemp(join(tmpdir(), "etcd-renewer-"));
  t.after(() => rm(directory, { recursive: true }));
  const [writer, files] = [FileWriter.forUser(), proxyFilesIn(directory, name)];
  const ca = await Ca.open({ directory, isShared: true, writer }, { now: new Date(), ifMissing: "create" });
  await writeTrust(writer, files, ca);
  await writePairs(writer, files.pairs, await ca.issue({ name, kind: "proxy", hosts: [] }, 30 * dayMs));
  ca.close();
  const state = { digests: ["a", "a", "a"] as (string | undefined)[], status: 200, delayMs: 0 };
  const queried: string[] = [];
  const server = createServer((request, response) => {
    queried.push(request.headers.host!.slice(0, 2));
    const body = JSON.stringify({ trusted: ca.trusted, revocationList: ca.revocationList.toString("base64") });
    response.writeHead(state.status).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const createConnection = () => connect((server.address() as AddressInfo).port, "127.0.0.1");
  const createAgent = () => Object.assign(new Agent(), { protocol: "https:", createConnection });
  let timer = Promise.withResolvers<() => void>();
  const clock = new ManualClock(Date.now());
  clock.after = (delayMs, run) => {
    state.delayMs = delayMs;
    if (delayMs !== proxyTimeoutMs) timer.resolve(run);
    return { cancel() {} };
  };
  const { cert, key } = files.pairs[0]!;
  const paths = {
    clientCertFile: cert,
    clientKeyFile: key,
    trustedCaFile: files.caBundle[0],
    clientCrlFile: files.revoked[0],
  };
  ProxyRenewer.start({ ...paths, name, proxyRefreshIntervalMs: intervalMs } as Settings, {
    clock,
    env: {},
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    proxy: { members, trustDigestAt: (url) => state.digests[members.indexOf(url)] },
    tls: { http1: { createAgent }, async reload() {} },
  });
  const poll = async (): Promise<string[]> => {
    const run = await timer.promise;
    timer = Promise.withResolvers();
    run();
    await timer.promise;
    assert.ok(state.delayMs <= intervalMs);
    return queried.splice(0);
  };
  const countQueries = async () => [...(await poll()), ...(await poll()), ...(await poll())].length;
  return { clock, files, state, poll, countQueries, place: ca.place };
}

test("a proxy queries only after a change of the digest or its files, after a long time, or to renew", async (t) => {
  const { clock, files, state, countQueries } = await startRenewer(t);
  assert.deepEqual([await countQueries(), await countQueries()], [1, 0]);
  state.digests.fill("b");
  assert.equal(await countQueries(), 1);
  await rm(files.revoked[0]!);
  assert.equal(await countQueries(), 2, "it fetches the CRL, and confirms");
  await clock.advance(quietIntervalsMax * intervalMs);
  assert.equal(await countQueries(), 1);
  clock.wallMs = () => Date.now() + 21 * dayMs;
  assert.equal(await countQueries(), 3, "these members issue nothing");
});

test("a proxy polls only while no member reports a digest", async (t) => {
  const { state, poll, countQueries } = await startRenewer(t);
  state.digests = [];
  assert.equal(await countQueries(), 3);
  for (const at of members.keys()) {
    state.digests = members.map((url, other) => (other === at ? url : undefined));
    assert.deepEqual([await poll(), await poll()], [[`m${at + 1}`], []]);
  }
});

test("a proxy tries all members, and backs off up to its refresh interval", async (t) => {
  const { state, poll } = await startRenewer(t);
  state.status = 503;
  for (const maxMs of [proxyRetryMs, 2 * proxyRetryMs, 4 * proxyRetryMs, intervalMs, intervalMs]) {
    assert.equal((await poll()).length, 3);
    assert.ok(state.delayMs > maxMs / 2 && state.delayMs <= maxMs);
  }
});

test("proxies spread over the members", async (t) => {
  const queried = await Promise.all(
    Array.from({ length: 12 }, async (_, at) => (await startRenewer(t, `p${at}`)).poll()),
  );
  assert.equal(new Set(queried.flat()).size, 3);
});

test("a rejected proxy returns to a certificate that is valid now, and back again if its clock was wrong", async (t) => {
  const { clock, files, state, poll, place } = await startRenewer(t);
  const path = files.pairs[0]!.cert;
  const pairs = [await readFile(path, "utf8")];
  for (const days of [25, 50]) {
    const ca = await Ca.open(place, { now: new Date(Date.now() + days * dayMs) });
    const { certificate, key } = await ca.issue({ name: "p1", kind: "proxy", hosts: [] }, 30 * dayMs);
    ca.close();
    pairs.push(certificate + key);
    await replacePair(path, certificate + key);
  }
  const findUsed = async (days: number): Promise<number> => {
    clock.wallMs = () => Date.now() + days * dayMs;
    await poll();
    return pairs.indexOf(await readFile(path, "utf8"));
  };
  assert.deepEqual([await findUsed(50), await findUsed(0)], [2, 2], "the members still accept it");
  state.status = 403;
  assert.deepEqual([await findUsed(0), await findUsed(-900), await findUsed(900), await findUsed(60)], [0, 0, 0, 2]);
});
