// The v2 way of backup and restore: `ETCDCTL_API=2 etcdctl backup` of 3.4, then a start with --force-new-cluster.
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { runCommand } from "../../support/command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream, requireUpstreamMinor, upstreamEtcdctl } from "../../support/upstream.ts";
import { requestV2 } from "./v2-client.ts";

const keys = Array.from({ length: 13 }, (_, n) => `/key-${String(n).padStart(2, "0")}`);

async function listKeys(endpoint: string): Promise<string[]> {
  const { body } = await requestV2(endpoint, { method: "GET", path: "/v2/keys?sorted=true&quorum=true" });
  return JSON.parse(body).node.nodes.map(({ key }: { key: string }) => key);
}

/** The same addresses for all servers of a test, as on one machine. */
async function prepare(t: TestContext) {
  const own = { client: await freeAddress(), peer: await freeAddress() };
  const directory = await temporaryDirectory(t);
  const start = async (kind: ServerKind, name: string, ...flags: string[]): Promise<TestServer> => {
    const args = ["--enable-v2", "--data-dir", join(directory, name), ...flags];
    const server = await TestServer.start(kind, args, { listen: own, advertised: own });
    t.after(() => server.stop());
    return server;
  };
  /** Writes the keys, and backs them up to "copy". */
  const backUp = async (kind: ServerKind, snapshotCount: number): Promise<void> => {
    const server = await start(kind, "live", `--snapshot-count=${snapshotCount}`);
    for (const key of keys) await put(server, key);
    await server.stop();
    const args = ["backup", "--data-dir", join(directory, "live"), "--backup-dir", join(directory, "copy")];
    const { exit, stderr } = await runCommand(upstreamEtcdctl, args, { env: { ETCDCTL_API: "2" } });
    assert.equal(exit, 0, stderr);
  };
  return { start, backUp };
}

function put({ endpoint }: TestServer, key: string): Promise<unknown> {
  return requestV2(endpoint, { method: "PUT", path: `/v2/keys${key}`, body: "value=v" });
}

// With 10, the log has a snapshot and some entries after it.
for (const snapshotCount of [10, 100_000]) {
  test(`a v2 backup of upstream etcd restores all v2 keys: --snapshot-count=${snapshotCount}`, async (t) => {
    if (requireUpstream(t, "etcdctl") === undefined || !requireUpstreamMinor(t, { max: 4 })) return;
    const { start, backUp } = await prepare(t);
    await backUp("upstream", snapshotCount);
    const restored = await start("appliance", "copy", "--force-new-cluster");
    assert.deepEqual(await listKeys(restored.endpoint), keys);
    await put(restored, "/later");
    await restored.stop();
    const restarted = await start("appliance", "copy");
    assert.deepEqual(await listKeys(restarted.endpoint), [...keys, "/later"]);
  });

  test(`a v2 backup of the appliance lacks keys, and is rejected: --snapshot-count=${snapshotCount}`, async (t) => {
    if (requireUpstream(t, "etcdctl") === undefined || !requireUpstreamMinor(t, { max: 4 })) return;
    const { start, backUp } = await prepare(t);
    await backUp("appliance", snapshotCount);
    // The command lowers the commit index for each entry that it drops, which may take it below the snapshot.
    const rejection = snapshotCount === 10 ? /so it lacks v2 keys|commit-beyond-log/ : /so it lacks v2 keys/;
    await assert.rejects(start("appliance", "copy", "--force-new-cluster"), rejection);
  });
}
