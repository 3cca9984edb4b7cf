import assert from "node:assert/strict";
import { test } from "node:test";
import { initArguments } from "./prepare-machine.ts";

test("a rebuilt cluster keeps the ports 443 and 80", () => {
  const members = [{ name: "m1", clientUrls: ["https://a:443"], peerUrls: ["http://a:80"], isLearner: false }];
  assert.deepEqual(initArguments({ members })!.slice(-4), ["--client-port", "443", "--peer-port", "80"]);
});
