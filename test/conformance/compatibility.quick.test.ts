// The page on compatibility promises every RPC of the services that it names. `served-rpcs.test.ts` calls them.
// @reads docs/reference/compatibility.md
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { services } from "../../src/wire/protobuf/index.ts";

const page = readFileSync(new URL("../../docs/reference/compatibility.md", import.meta.url), "utf8");

test("docs/reference/compatibility.md names exactly the services of the method table", () => {
  const section = page.split(/^#+ /m).find((part) => part.startsWith("gRPC\n"));
  assert.ok(section !== undefined, "the page has a section gRPC");
  const listed = [...section.matchAll(/`([\w.]+)`/g)].map(([, name]) => name!);
  assert.deepEqual(listed.toSorted(), Object.keys(services).toSorted());
});
