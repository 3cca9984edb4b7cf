// check v2store on data directories of upstream etcd, with and without users' data in the v2 store.
// @mixed-versions
import assert from "node:assert/strict";
import { readdir, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { runCommand } from "../../support/command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstreamMinor, upstreamEtcd } from "../../support/upstream.ts";
import { etcdutl, startOn } from "./etcdutl.ts";

const nothing = "No custom content found in both v2store and WAL records.\n";
const upstreamTool = join(dirname(upstreamEtcd), "etcdutl");

/** Requests of the v2 API; the one after the raft snapshot is only in the log. */
interface Written {
  readonly name: string;
  /** Before the snapshot. */
  readonly before: readonly Request[];
  /** Puts of the v3 API that trigger a snapshot. */
  readonly puts: number;
  readonly behind: readonly Request[];
  readonly found: string | undefined;
}

type Request = readonly [method: "PUT" | "DELETE", path: string];

const put = ["PUT", "/v2/keys/a?value=1"] as const;
const remove = ["DELETE", "/v2/keys/a"] as const;

const cases: readonly Written[] = [
  { name: "nothing", before: [], puts: 20, behind: [], found: undefined },
  { name: "a key", before: [put], puts: 20, behind: [], found: "detected custom content in v2store" },
  {
    name: "an empty directory",
    before: [["PUT", "/v2/keys/d?dir=true"]],
    puts: 20,
    behind: [],
    found: "detected custom content in v2store",
  },
  { name: "a key that is gone", before: [put, remove], puts: 20, behind: [], found: undefined },
  {
    name: "a key without a snapshot",
    before: [],
    puts: 0,
    behind: [put],
    found: "detected custom v2 content in WAL records",
  },
  {
    name: "a key before and one behind the snapshot",
    before: [put],
    puts: 20,
    behind: [put],
    found: "detected custom v2 content in both v2store and WAL records",
  },
];

/** The data of a member with these requests, which made its snapshots and then stopped. */
async function dataWith(t: TestContext, { before, puts, behind }: Written): Promise<string> {
  const dataDir = join(await temporaryDirectory(t), "upstream");
  // A snapshot every ten entries; the log after the last one is shorter.
  const flags = ["--enable-v2", "--snapshot-count=10"];
  const { server } = await startOn(t, "upstream", dataDir, flags);
  const send = async (requests: readonly Request[]): Promise<void> => {
    for (const [method, path] of requests) {
      const response = await fetch(`http://${server.endpoint}${path}`, { method });
      assert.ok(response.ok, await response.text());
    }
  };
  const body = JSON.stringify({ key: "aw==", value: "dg==" });
  await send(before);
  for (let n = 0; n < puts; n += 1) {
    const response = await fetch(`http://${server.endpoint}/v3/kv/put`, { method: "POST", body });
    assert.ok(response.ok, await response.text());
  }
  await send(behind);
  await server.stop();
  return dataDir;
}

for (const written of cases) {
  test(`users' data in the v2 store is found: ${written.name}`, async (t) => {
    // 3.6 has no v2 store.
    if (!requireUpstreamMinor(t, { max: 5 })) return;
    const dataDir = await dataWith(t, written);
    const files = await readdir(dataDir, { recursive: true });
    const output = await etcdutl("check", "v2store", "--data-dir", dataDir);
    const expected =
      written.found === undefined
        ? { exit: 0, stdout: nothing, stderr: "" }
        : { exit: 1, stdout: "", stderr: `Error: ${written.found}\n` };
    assert.deepEqual(output, expected);
    assert.deepEqual(await readdir(dataDir, { recursive: true }), files, "it is only read");
    await t.test("as upstream", async (t) => {
      if (!requireUpstreamMinor(t, { min: 5 })) return;
      const upstream = await runCommand(upstreamTool, ["check", "v2store", "--data-dir", dataDir]);
      assert.deepEqual([upstream.exit, upstream.stdout], [output.exit, output.stdout]);
      if (written.found !== undefined) assert.ok(upstream.stderr.endsWith(output.stderr));
    });
  });
}

test("--wal-dir names a separate WAL directory, and a missing WAL is reported", async (t) => {
  if (!requireUpstreamMinor(t, { max: 5 })) return;
  const dataDir = await dataWith(t, cases[1]!);
  const walDir = join(dataDir, "..", "log");
  await rename(join(dataDir, "member", "wal"), walDir);
  const check = ["check", "v2store", "--data-dir", dataDir];
  const found = await etcdutl(...check, "--wal-dir", walDir);
  assert.equal(found.stderr, "Error: detected custom content in v2store\n");
  const missing = await etcdutl(...check);
  assert.equal(missing.exit, 1);
  assert.match(missing.stderr, /^Error: \w+ .*\/member\/wal: no such file or directory\n$/);
});
