import assert from "node:assert/strict";
import { test } from "node:test";
import { parseIp } from "./ip.ts";
import { findHostsNames, formatPtrName } from "./resolve.ts";

test("an address has the names of all of its lines in a hosts file, and no others", () => {
  const text = "fd00::1\ta a.test # no\r\n# fd00::1 no\nfd00::2 a other\n\n  FD00:0::01 b#no";
  assert.deepEqual(findHostsNames(text, "fd00::1"), ["a", "a.test", "b"]);
});

test("the name of a PTR record has the address in reverse", () => {
  assert.equal(formatPtrName(parseIp("10.0.1.20")!), "20.1.0.10.in-addr.arpa");
  assert.equal(formatPtrName(parseIp("fd00::a1")!), `1.a.${"0.".repeat(28)}d.f.ip6.arpa`);
});
