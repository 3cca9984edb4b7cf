import assert from "node:assert/strict";
import { test } from "node:test";
import { queryAll } from "./peer-queries.ts";
import { fakeDeps } from "./testing/fake-deps.ts";

test("all members are queried concurrently, and failures are logged", async () => {
  const { logger, complaints } = fakeDeps({});
  const asked: string[] = [];
  const responses = await queryAll({
    peerUrls: ["http://a:1", "http://b:1", "http://c:1"],
    subject: "its name",
    logger,
    async query(url) {
      asked.push(url);
      await Promise.resolve();
      assert.equal(asked.length, 3);
      if (url === "http://b:1") throw new Error("nobody there");
      return url.at(7);
    },
  });
  assert.deepEqual(responses, ["a", "c"]);
  assert.deepEqual(complaints, ["cannot query a member for its name"]);
});
