import assert from "node:assert/strict";
import { test } from "node:test";
import { BcryptPasswords } from "./passwords.ts";

test("an unknown user is rejected no sooner than a wrong password", async () => {
  const passwords = new BcryptPasswords(7);
  const hash = await passwords.hash("x");
  const tookMs = async (against: string | undefined): Promise<number> => {
    const startMs = performance.now();
    assert.equal(await passwords.matches("y", against), false);
    return performance.now() - startMs;
  };
  // The fastest of many short runs: other work on the machine only makes single ones slower.
  let [known, unknown] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  for (let n = 0; n < 20; n++) {
    known = Math.min(known, await tookMs(hash));
    unknown = Math.min(unknown, await tookMs(undefined));
  }
  assert.ok(unknown > known / 3, `${unknown} ms, and ${known} ms for a user`);
});

test("many passwords at once are hashed in turn, without blocking the event loop", async () => {
  const passwords = new BcryptPasswords(8);
  const hash = await passwords.hash("x");
  let turns = 0;
  const timer = setInterval(() => turns++, 1);
  const responses = await Promise.all(
    Array.from({ length: 20 }, (_, n) => passwords.matches(n % 2 === 0 ? "x" : "y", hash)),
  );
  clearInterval(timer);
  assert.deepEqual(
    responses,
    Array.from({ length: 20 }, (_, n) => n % 2 === 0),
  );
  assert.ok(turns > 20, `${turns} turns`);
});
