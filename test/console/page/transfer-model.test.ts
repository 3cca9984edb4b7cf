// Goal: a copy, rename, import or restore gives the same result as a model of it, or is refused before its first write.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { type ByteText, prefixEnd } from "../../../src/console/page/model/bytes.ts";
import { Gateway } from "../../../src/console/page/model/gateway.ts";
import { type KeyRange, readRange } from "../../../src/console/page/model/kv.ts";
import {
  applyTransfer,
  type Progress,
  planCopy,
  planImport,
  planRestore,
  previewTransfer,
  type Transfer,
  TransferRefusedError,
} from "../../../src/console/page/model/transfer.ts";
import { type Arbitrary, fc } from "../../../src/platform/base/testing/fast-check.ts";
import type { TestServer } from "../../support/server.ts";
import { callApi, startMember, toBase64 } from "./served-page.ts";
import { putBytes, readPrefix } from "./stored-keys.ts";

type Keys = ReadonlyMap<string, string>;

let member: TestServer;
let gateway: Gateway;
before(async () => {
  member = await startMember(["--max-txn-ops=1000"]);
  gateway = new Gateway({ page: `http://${member.endpoint}/console/`, fetch, promptForLogin: async () => undefined });
});
after(() => member.stop());

/** So few names make most prefixes overlap. */
const name = (maxLength: number): Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom("a", "a", "a", "/", "\xff"), maxLength }).map((rest) => `/${rest}`);

/** The numbered keys make a transfer too large for one transaction, or for one batch. */
const keys: Arbitrary<Keys> = fc
  .tuple(fc.array(fc.tuple(name(4), fc.constantFrom("", "1", "\xfe"))), name(3), fc.constantFrom(0, 0, 60, 130))
  .map(([few, prefix, length]) => new Map([...few, ...Array.from({ length }, (_, n) => [prefix + n, "1"] as const)]));

function toRange(prefix: string): KeyRange {
  return { key: prefix as ByteText, end: prefixEnd(prefix as ByteText) };
}

async function store(stored: Keys): Promise<void> {
  await callApi(member.endpoint, "kv/deleterange", { key: toBase64("/"), range_end: toBase64("0") });
  await putBytes(member.endpoint, stored);
}

async function readRevision(): Promise<bigint> {
  return (await readRange(gateway, { key: "/" as ByteText })).revision;
}

interface RunOptions {
  readonly overwrites: boolean;
  readonly afterPreview?: () => Promise<void>;
}

async function run(transfer: Transfer, { overwrites, afterPreview }: RunOptions): Promise<Progress | "refused"> {
  const { signal } = new AbortController();
  const revisionBefore = await readRevision();
  let revision = 0n;
  try {
    for await ({ revision } of previewTransfer(gateway, transfer, { signal }));
  } catch (error) {
    if (!(error instanceof TransferRefusedError)) throw error;
    assert.equal(await readRevision(), revisionBefore);
    return "refused";
  }
  await afterPreview?.();
  return (await Array.fromAsync(applyTransfer(gateway, transfer, { signal, revision, overwrites }))).at(-1)!;
}

function renamed(source: Keys, { from, to }: { readonly from: string; readonly to: string }): Keys {
  const below = [...source].filter(([key]) => key.startsWith(from));
  return new Map(below.map(([key, value]) => [to + key.slice(from.length), value]));
}

function merged(stored: Keys, { written, overwrites }: { readonly written: Keys; readonly overwrites: boolean }): Keys {
  return new Map(overwrites ? [...stored, ...written] : [...written, ...stored]);
}

test("a copy writes the source as it was, however the prefixes overlap", async () => {
  await fc.assert(
    fc.asyncProperty(keys, name(2), name(2), fc.boolean(), async (stored, from, to, overwrites) => {
      await store(stored);
      const transfer = await planCopy(gateway, { range: toRange(from), to: to as ByteText, isMove: false });
      assert.notEqual(await run(transfer, { overwrites }), "refused");
      const written = renamed(stored, { from, to });
      assert.deepEqual(await readPrefix(member.endpoint, "/"), merged(stored, { written, overwrites }));
    }),
  );
});

test("a rename loses no key, and is refused only if a new name has the old prefix", async () => {
  const outcomes = new Set<string>();
  const nested = new Map([
    ["/a/x", "1"],
    ["/a/a/x", "1"],
  ]);
  const flat = new Map([["/a/x", "1"]]);
  await fc.assert(
    fc.asyncProperty(keys, name(2), name(2), fc.boolean(), async (stored, from, to, overwrites) => {
      await store(stored);
      const transfer = await planCopy(gateway, { range: toRange(from), to: to as ByteText, isMove: true });
      const outcome = await run(transfer, { overwrites });
      outcomes.add(outcome === "refused" ? outcome : (outcome.sourceKept ?? "moved"));
      const written = renamed(stored, { from, to });
      assert.equal(
        outcome === "refused",
        written.keys().some((key) => key.startsWith(from)),
      );
      if (outcome === "refused") return;
      const isBlocked = !overwrites && [...written].some(([key, value]) => (stored.get(key) ?? value) !== value);
      assert.equal(outcome.sourceKept, isBlocked ? "notAllCopied" : undefined);
      const others = isBlocked ? stored : new Map([...stored].filter(([key]) => !key.startsWith(from)));
      assert.deepEqual(await readPrefix(member.endpoint, "/"), merged(others, { written, overwrites }));
    }),
    {
      examples: [
        [nested, "/a/", "/", true],
        [flat, "/a/", "/", false],
        [new Map([...flat, ["/x", "2"]]), "/a/", "/", false],
      ],
    },
  );
  assert.deepEqual(outcomes, new Set(["refused", "moved", "notAllCopied"]));
});

test("a rename keeps a source that was modified after the preview", async () => {
  await store(new Map([["/old/a", "1"]]));
  const transfer = await planCopy(gateway, { range: toRange("/old/"), to: "/new/" as ByteText, isMove: true });
  const afterPreview = (): Promise<void> => putBytes(member.endpoint, [["/old/a", "2"]]);
  assert.partialDeepStrictEqual(await run(transfer, { overwrites: false, afterPreview }), { sourceKept: "modified" });
  assert.deepEqual(Object.fromEntries(await readPrefix(member.endpoint, "/")), { "/new/a": "1", "/old/a": "2" });
});

test("a rename does not bring back a key that was deleted after the preview", async () => {
  await store(new Map(["/old/a", "/old/b"].map((key) => [key, "1"])));
  const transfer = await planCopy(gateway, { range: toRange("/old/"), to: "/new/" as ByteText, isMove: true });
  const afterPreview = (): Promise<void> => callApi(member.endpoint, "kv/deleterange", { key: toBase64("/old/a") });
  await assert.rejects(run(transfer, { overwrites: false, afterPreview }), { reason: "sourceChanged" });
  assert.deepEqual(Object.fromEntries(await readPrefix(member.endpoint, "/")), { "/old/b": "1" });
});

test("an import writes only below its destination, and is refused if a key lacks the prefix to replace", async () => {
  await fc.assert(
    fc.asyncProperty(keys, keys, name(1), name(2), fc.boolean(), async (stored, file, from, to, overwrites) => {
      await store(stored);
      const puts = Array.from(file, ([key, value]) => ({ key: key as ByteText, value: value as ByteText }));
      const outcome = await run(planImport(puts, { from: from as ByteText, to: to as ByteText }), { overwrites });
      const written = renamed(file, { from, to });
      assert.equal(outcome === "refused", written.size < file.size);
      if (outcome === "refused") return;
      assert.deepEqual(await readPrefix(member.endpoint, "/"), merged(stored, { written, overwrites }));
    }),
  );
});

test("a restore writes back the keys of its prefix, and no others", async () => {
  await fc.assert(
    fc.asyncProperty(keys, keys, name(2), fc.boolean(), async (earlier, stored, prefix, overwrites) => {
      await store(earlier);
      const revision = await readRevision();
      await store(stored);
      await run(planRestore(gateway, { range: toRange(prefix), revision }), { overwrites });
      const written = renamed(earlier, { from: prefix, to: prefix });
      assert.deepEqual(await readPrefix(member.endpoint, "/"), merged(stored, { written, overwrites }));
    }),
  );
});
