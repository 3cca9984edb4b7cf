// `etcdctl snapshot save` that is interrupted in any way: no file has the final name, and the next snapshot is
// complete.
import assert from "node:assert/strict";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { CuttingProxy } from "../../src/client/core/testing/cutting-proxy.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { mayMount, SmallDisk } from "../store/durability/small-disk.ts";
import { type CommandResult, Conversation, runCommand } from "../support/command.ts";
import { EtcdClient } from "../support/etcd-client.ts";
import { ownCommand } from "../support/own-command.ts";
import { type ServerKind, TestServer } from "../support/server.ts";
import { skipOutsideCi } from "../support/skip.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { requireUpstream } from "../support/upstream.ts";

const { Put } = services["etcdserverpb.KV"];
const [program, ...own] = ownCommand("etcdctl");
/** More than connections hold in transit. */
const values = 16;
const valueBytes = 1_000_000;
/** The connection stalls after this many bytes. */
const carriedBytes = 4_000_000;
/** etcdctl's exit code for a snapshot that failed. */
const failed = 5;

async function filledServer(t: TestContext, kind: ServerKind): Promise<TestServer> {
  const server = await TestServer.start(kind);
  t.after(() => server.stop());
  const client = new EtcdClient(server.endpoint);
  for (let n = 0; n < values; n++) {
    const put = { key: Buffer.from(`k${n}`), value: Buffer.alloc(valueBytes, n) };
    await client.request(Put, etcdserverpb.PutRequest.create(put));
  }
  client.close();
  return server;
}

const argsOf = (endpoint: string, path: string): readonly string[] => [
  ...own,
  "--endpoints",
  endpoint,
  "snapshot",
  "save",
  path,
];

/** The complete file has the final name, and there is nothing else. */
async function assertSaves(endpoint: string, directory: string): Promise<void> {
  const { exit, stderr } = await runCommand(program, argsOf(endpoint, join(directory, "x.db")));
  assert.equal(exit, 0, stderr);
  assert.deepEqual(await readdir(directory), ["x.db"]);
  assert.ok((await stat(join(directory, "x.db"))).size > values * valueBytes);
}

/** Resolves when a part of the file exists. */
async function partBegun(directory: string): Promise<void> {
  for (;;) {
    const part = await stat(join(directory, "x.db.part")).catch(() => undefined);
    if (part !== undefined && part.size > 0) return;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

interface Interruption {
  readonly what: string;
  interrupt(save: Conversation, server: TestServer): unknown;
  readonly exit: number | string;
  readonly left: readonly string[];
  readonly stderr: RegExp;
}

const interruptions: readonly Interruption[] = [
  {
    what: "etcdctl is killed",
    interrupt: (save) => save.kill("SIGKILL"),
    exit: "SIGKILL",
    left: ["x.db.part"],
    stderr: /^/,
  },
  {
    what: "etcdctl receives SIGTERM",
    interrupt: (save) => save.kill("SIGTERM"),
    exit: failed,
    left: [],
    stderr: /^Error: /m,
  },
  {
    what: "etcdctl is interrupted",
    interrupt: (save) => save.kill("SIGINT"),
    exit: failed,
    left: [],
    stderr: /^Error: /m,
  },
  {
    what: "the server is killed",
    interrupt: (_save, server) => server.kill(),
    exit: failed,
    left: [],
    stderr: /^Error: /m,
  },
];

for (const kind of ["upstream", "appliance"] as const) {
  for (const { what, interrupt, exit, left, stderr } of interruptions) {
    test(`a snapshot of ${kind} etcd does not get its name when ${what} meanwhile`, async (t) => {
      if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return;
      const directory = await temporaryDirectory(t);
      const server = await filledServer(t, kind);
      const proxy = await CuttingProxy.start(t, server.endpoint, { bytesMax: carriedBytes });
      const save = new Conversation(program, [...argsOf(proxy.endpoint, join(directory, "x.db"))]);
      await partBegun(directory);
      await interrupt(save, server);
      const ended: CommandResult = await save.end();
      assert.equal(ended.exit, exit, ended.stderr);
      assert.match(ended.stderr, stderr);
      assert.deepEqual(await readdir(directory), left);
      if (!server.hasExited) await assertSaves(server.endpoint, directory);
    });
  }
}

test("a snapshot without enough space does not get its name, and reports that", async (t) => {
  if (!mayMount()) return skipOutsideCi(t, "mounting needs root");
  const server = await filledServer(t, "appliance");
  const directory = await temporaryDirectory(t);
  const disk = new SmallDisk(join(directory, "disk"), carriedBytes);
  try {
    const path = join(disk.path, "x.db");
    const { exit, stderr } = await runCommand(program, argsOf(server.endpoint, path));
    assert.equal(exit, failed, stderr);
    assert.match(stderr, /^Error: .*no space left on device.*$/m);
    assert.deepEqual(await readdir(disk.path), []);
  } finally {
    disk.remove();
  }
});
