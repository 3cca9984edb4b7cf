import assert from "node:assert/strict";
import { test } from "node:test";
import { PasswordQueue } from "./password-queue.ts";

test("the passwords of callers that cancel while they wait are not checked", async () => {
  const checked: string[] = [];
  const { promise: result, resolve } = Promise.withResolvers<boolean>();
  const matches = (password: string): Promise<boolean> => {
    checked.push(password);
    return result;
  };
  const queue = new PasswordQueue({ passwords: { matches, hash: async () => "" } });
  const cancels: (() => void)[] = [];
  const caller = { onCancel: (cancel: () => void) => void cancels.push(cancel) };
  const crowd = Promise.allSettled(Array.from({ length: 500 }, () => queue.matches("abandoned", "", caller)));
  const later = queue.matches("later", "");
  for (const cancel of cancels) cancel();
  resolve(true);
  assert.equal(await later, true);
  await crowd;
  // Four had begun.
  assert.deepEqual(checked, [...Array(4).fill("abandoned"), "later"]);
});
