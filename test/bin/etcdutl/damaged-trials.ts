// Runs the tools on randomly damaged copies of a store.
import assert from "node:assert/strict";
import { cp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { allocatedBy } from "../../../src/platform/base/testing/allocated-by.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { damaged } from "./damaged-file.ts";
import { type EtcdutlResult, etcdutl } from "./etcdutl.ts";

const { DeleteRangeRequest, LeaseGrantRequest, PutRequest } = etcdserverpb;
const { DeleteRange, Put } = services["etcdserverpb.KV"];
const { LeaseGrant } = services["etcdserverpb.Lease"];

/** Largest allocation at once. */
const allocatedBytesMax = 16 << 20;
/** Errors that show a bug of the tools. */
const internalError = /TypeError|undefined|is not a function|AssertionError|at .*\.ts:\d+|out of memory/;

/** A small store with all kinds of data, and the directory of the stopped upstream member with it. */
async function upstreamStore(t: TestContext) {
  if (requireUpstream(t, "etcd") === undefined) return undefined;
  const dir = await temporaryDirectory(t);
  const member = join(dir, "member");
  const server = await TestServer.start("upstream", ["--data-dir", member]);
  const client = new EtcdClient(server.endpoint);
  await client.request(LeaseGrant, LeaseGrantRequest.create({ id: 7n, ttl: 6_000n }));
  for (let n = 0; n < 400; n++) {
    const key = Buffer.from(`key ${n % 60}`);
    const value = Buffer.alloc(n % 100 === 0 ? 20_000 : 10 + (n % 200), n);
    await client.request(Put, PutRequest.create({ key, value, lease: n % 3 === 0 ? 7n : 0n }));
    if (n % 20 === 0) await client.request(DeleteRange, DeleteRangeRequest.create({ key }));
  }
  client.close();
  await server.kill();
  await server.stop();
  const store = join(member, "member", "snap", "db");
  return { dir, member, store, bytes: usedPages(await readFile(store)) };
}

/** bbolt creates files larger than their contents. */
function usedPages(file: Buffer): Buffer {
  const pages = Math.max(...[0, 1].map((page) => Number(file.readBigUInt64LE(page * 4096 + 56))));
  return file.subarray(0, pages * 4096);
}

interface TrialOptions {
  /** Number of damaged files for the quickest command; the others get fewer. */
  readonly files: number;
  /** Limit for one run of a command; unchecked if absent. */
  readonly secondsMax?: number;
}

interface Trial {
  readonly count: number;
  readonly bytes: Buffer;
  readonly path: string;
  run(): Promise<EtcdutlResult>;
  /** Called after a rejection. */
  check(): Promise<void>;
  /** Called after it was read. */
  clear(): Promise<void>;
}

async function tryDamaged(
  t: TestContext,
  trial: Trial,
  { files, secondsMax = Number.POSITIVE_INFINITY }: TrialOptions,
): Promise<void> {
  const { count, bytes, path } = trial;
  t.diagnostic(`TEST_SEED=${seed} DAMAGED_FILES=${files}`);
  const random = new SeededRandom(seed);
  let refused = 0;
  const largest = await allocatedBy(async () => {
    for (let n = 0; n < count; n++) {
      const what = `TEST_SEED=${seed}, file ${n}`;
      await writeFile(path, damaged(bytes, random));
      const beganMs = performance.now();
      const { exit, stderr } = await trial.run();
      assert.ok(performance.now() - beganMs < secondsMax * 1_000, `${what}: took too long`);
      if (exit === 0) {
        await trial.clear();
        continue;
      }
      refused++;
      assert.equal(exit, 1, what);
      assert.match(stderr, /^Error: \S.*$/m, what);
      assert.doesNotMatch(stderr, internalError, what);
      await trial.check();
    }
  });
  t.diagnostic(`${refused} of ${count} were refused; largest buffer ${largest} bytes`);
  assert.ok(largest <= allocatedBytesMax, `a buffer of ${largest} bytes was asked for`);
  assert.ok(refused > count / 4);
}

export function testDamagedFiles(options: TrialOptions): void {
  const { files } = options;

  test("the status of a damaged file is printed or rejected", async (t) => {
    const found = await upstreamStore(t);
    if (found === undefined) return;
    const path = join(found.dir, "damaged.db");
    const nothing = async (): Promise<void> => undefined;
    await tryDamaged(
      t,
      {
        count: files,
        bytes: found.bytes,
        path,
        run: () => etcdutl("snapshot", "status", path),
        check: nothing,
        clear: nothing,
      },
      options,
    );
  });

  test("a damaged file is restored or rejected, with nothing left behind", async (t) => {
    const found = await upstreamStore(t);
    if (found === undefined) return;
    const path = join(found.dir, "damaged.db");
    const target = join(found.dir, "to", "data");
    await tryDamaged(
      t,
      {
        count: Math.ceil(files / 8),
        bytes: found.bytes,
        path,
        run: () => etcdutl("snapshot", "restore", path, "--skip-hash-check", "--data-dir", target),
        check: async () => assert.deepEqual(await readdir(join(target, "..")).catch(() => []), []),
        clear: () => rm(target, { recursive: true }),
      },
      options,
    );
  });

  test("a member with a damaged store is imported or rejected, with nothing left behind", async (t) => {
    const found = await upstreamStore(t);
    if (found === undefined) return;
    const source = join(found.dir, "source");
    await cp(found.member, source, { recursive: true });
    const target = join(found.dir, "to", "data");
    await tryDamaged(
      t,
      {
        // Each copies a log of 64 MB.
        count: Math.ceil(files / 40),
        bytes: found.bytes,
        path: join(source, "member", "snap", "db"),
        run: () => etcdutl("import", source, "--data-dir", target),
        check: async () => assert.deepEqual(await readdir(join(target, "..")).catch(() => []), []),
        clear: () => rm(target, { recursive: true }),
      },
      options,
    );
  });
}
