import assert from "node:assert/strict";
import { test } from "node:test";
import { findUnmatchedUrl } from "./compare.ts";

test("a name matches each of its addresses, with the same scheme and port", async () => {
  const options = { among: ["http://a.test:1"], lookup: async () => ["10.0.1.1", "10.0.0.21", "fd00::1"] };
  const same = ["http://10.0.1.1:1", "http://10.0.0.21:1", "http://[FD00::01]:1", "http://alias.test:1"];
  assert.equal(await findUnmatchedUrl(same, options), undefined);
  for (const other of ["https://10.0.1.1:1", "http://10.0.1.1:2", "http://10.0.1.2:1", "unix://a.test:1"]) {
    assert.equal(await findUnmatchedUrl([...same, other], options), other);
  }
});

test("URLs that differ only in their spelling need no lookup", async () => {
  const options = { among: ["http://a.test:1", "http://[::1]:1"], lookup: () => assert.fail() };
  assert.equal(await findUnmatchedUrl(["http://[0::1]:1", "HTTP://A.test:1"], options), undefined);
});
