// @reads docs/reference/proxies.md
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { proxyExceptions } from "./exceptions.ts";

test("the manual lists exactly the exceptions that the simulations allow a proxy", () => {
  const page = readFileSync(new URL("../../../docs/reference/proxies.md", import.meta.url), "utf8");
  const section = /^## Exceptions$[^#]*(?:#[^# ][^#]*)*/m.exec(page)![0];
  const names = [...section.matchAll(/^\| \*\*(.*?)\*\*/gm)].map(([, name]) => name);
  assert.deepEqual(names, Object.keys(proxyExceptions));
});
