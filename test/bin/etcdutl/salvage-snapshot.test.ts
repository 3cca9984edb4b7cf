// The last copy of a cluster's data is damaged, as docs/how-to/salvage.md describes it.
import assert from "node:assert/strict";
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { memberTools, restorePoint } from "../../../src/store/datadir/index.ts";
import { memberPaths } from "../../../src/store/datadir/layout/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { etcdutl, etcdutlOutput, sameMember, upstreamTool } from "./etcdutl.ts";

const { PutRequest, RangeRequest } = etcdserverpb;
const kv = services["etcdserverpb.KV"];

/** Starts a member, writes the values, and returns all that it has. */
async function writeAndRead(dataDir: string, { kind = "appliance" as ServerKind, values = {} }) {
  const server = await TestServer.start(kind, ["--data-dir", dataDir]);
  const client = new EtcdClient(server.endpoint);
  try {
    for (const [key, value] of Object.entries<string>(values)) {
      await client.request(kv.Put, PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) }));
    }
    const { kvs } = await client.request(kv.Range, RangeRequest.create({ key: Buffer.of(0), rangeEnd: Buffer.of(0) }));
    return Object.fromEntries(kvs.map(({ key, value }) => [`${key}`, `${value}`]));
  } finally {
    client.close();
    await server.stop();
  }
}

async function readFiles(dir: string): Promise<Buffer[]> {
  const files = (await readdir(dir, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile());
  return Promise.all(files.map(({ parentPath, name }) => readFile(join(parentPath, name))));
}

test("a last copy with a bad bit and a bad sector is salvaged, and both implementations restore it", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const dir = await temporaryDirectory(t);
  const [first, data, file] = [join(dir, "first"), join(dir, "data"), join(dir, "salvaged.db")];
  const kept = { canary: "CANARY".padEnd(20_000), other: "intact" };
  await writeAndRead(first, { values: { ...kept, "\x1b[2J": "SECTOR".padEnd(20_000) } });
  // The WAL of a restored member cannot replace its backend.
  await etcdutlOutput("snapshot", "restore", first, "--data-dir", data, ...sameMember);
  const { store } = memberPaths(data);
  const segment = await readFile(join(store, "000001.seg"));
  segment[segment.indexOf("CANARY")]! ^= 1;
  segment.set(Buffer.alloc(512), segment.indexOf("SECTOR"));
  await writeFile(join(store, "000001.seg"), segment);
  assert.match((await etcdutl("snapshot", "restore", store, "--data-dir", join(dir, "no"))).stderr, /snapshot salvage/);

  const before = await readFiles(join(data, "member"));
  const report = await etcdutlOutput("snapshot", "salvage", data, file);
  assert.match(report, /^uncertain: "canary" .*corrected\nlost: "\\x1b\[2J"\nwarning: .*\n.* 2 keys, /);
  assert.equal(JSON.parse(await etcdutlOutput("snapshot", "salvage", data, file, "-w", "json")).changed, false);
  assert.deepEqual(await readFiles(join(data, "member")), before);

  // `etcdctl restore` does this, and controls the service.
  const [dataDir, url] = [join(dir, "raised"), "http://localhost:2380"];
  await restorePoint(
    {
      point: { snapshot: file, withOpenFiles: (work) => work(), async *changes() {}, leaseTtl: () => undefined },
      member: { name: "default", initialCluster: `default=${url}`, advertisePeerUrls: url },
      tokenPrefix: "test",
      raised: () => 1e9,
      dataDir,
      walDir: "",
    },
    memberTools({ stderr: { isTerminal: false, write: () => undefined } }),
  );
  assert.deepEqual(await writeAndRead(dataDir, { values: { after: "1" } }), { ...kept, after: "1" });
  assert.match(
    await etcdutlOutput("snapshot", "salvage", dataDir, join(dir, "again.db")),
    /^Snapshot .* 1000000001, 3 keys/,
  );

  for (const name of await readdir(store)) if (!name.endsWith(".seg")) await rm(join(store, name));
  const bare = join(dir, "bare.db");
  assert.match((await etcdutl("snapshot", "salvage", data, bare)).stderr, /add --allow-no-auth/);
  assert.match(await etcdutlOutput("snapshot", "salvage", data, bare, "--allow-no-auth"), /3 of them uncertain/);

  for (const kind of ["appliance", "upstream"] as const) {
    const restoreAndWrite = async (snapshot: string) => {
      const restore = ["restore", snapshot, "--data-dir", `${snapshot}.${kind}`, ...sameMember];
      await (kind === "upstream" ? upstreamTool(...restore) : etcdutlOutput("snapshot", ...restore));
      return writeAndRead(`${snapshot}.${kind}`, { kind, values: { after: "1" } });
    };
    assert.deepEqual(await restoreAndWrite(file), { ...kept, after: "1" });
    assert.partialDeepStrictEqual(await restoreAndWrite(bare), { other: "intact", after: "1" });
  }
});
