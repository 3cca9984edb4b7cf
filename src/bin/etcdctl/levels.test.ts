import assert from "node:assert/strict";
import { test } from "node:test";
import { FakeServer, unaryHandler } from "../../client/core/testing/fake-server.ts";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { etcdserverpb, mvccpb, services } from "../../wire/protobuf/index.ts";
import { runEtcdctl } from "./commands.ts";
import { levelEnds, shownAt } from "./levels.ts";

function levels(prefix: string, separator = "/") {
  return { prefix: Buffer.from(prefix), separator: Buffer.from(separator) };
}

function cut(key: string, prefix: string, separator?: string): string[] {
  const ends = levelEnds(Buffer.from(key), levels(prefix, separator));
  return ends.map((end) => key.slice(0, end));
}

function shown(key: string, prefix: string, depth = 1): string {
  const { name, isPrefix } = shownAt(Buffer.from(key), levels(prefix), depth);
  return `${name}${isPrefix ? " …" : ""}`;
}

test("the levels of a key end after separators, the last one at its end", () => {
  assert.deepEqual(cut("/a/b/c", ""), ["/a/", "/a/b/", "/a/b/c"]);
  assert.deepEqual(cut("a", ""), ["a"]);
  assert.deepEqual(cut("a/", ""), ["a/"]);
});

test("a prefix does not count as a level, with or without a trailing separator", () => {
  assert.deepEqual(cut("/a/b/c", "/a"), ["/a/b/", "/a/b/c"]);
  assert.deepEqual(cut("/a/b/c", "/a/"), ["/a/b/", "/a/b/c"]);
  assert.deepEqual(cut("/a", "/a"), ["/a"]);
});

test("a separator may be any text", () => {
  assert.deepEqual(cut("a::b::c", "", "::"), ["a::", "a::b::", "a::b::c"]);
});

test("the part shown of a key says whether there may be more below it", () => {
  assert.equal(shown("/a/b", ""), "/a/ …");
  assert.equal(shown("/a/b", "/a"), "/a/b");
  assert.equal(shown("/a/b/c", "/a", 2), "/a/b/c");
});

test("a key that ends in a separator is a prefix, unless it is the requested one", () => {
  assert.equal(shown("/g/", ""), "/g/ …");
  assert.equal(shown("/g/", "/g/"), "/g/");
  assert.equal(shown("/g/", "/g"), "/g/");
});

test("control characters in names are quoted for a terminal, and only there", async (t) => {
  const kvs = [mvccpb.KeyValue.create({ key: Buffer.from("a\x1b[2K") })];
  const response = etcdserverpb.RangeResponse.create({ header: etcdserverpb.ResponseHeader.create(), kvs });
  const { endpoint } = await FakeServer.start(t, [unaryHandler(services["etcdserverpb.KV"].Range, () => response)]);
  for (const command of ["ls", "tree", "du"]) {
    for (const isTerminal of [true, false]) {
      const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: endpoint } });
      Object.assign(io.stdout, { isTerminal });
      assert.equal(await runEtcdctl([command], io), 0, io.stderrText);
      assert.ok(io.stdoutText.includes(isTerminal ? '"a\\x1b[2K"\n' : "a\x1b[2K\n"), command);
    }
  }
});
