import assert from "node:assert/strict";
import { test } from "node:test";
import { startTimer, timerDelayMsMax } from "./long-timer.ts";

test("a timer of more than 24.8 days fires on time, and can be cancelled until then", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const fired: string[] = [];
  const [, cancelled] = ["kept", "cancelled"].map((name) =>
    startTimer(2 * timerDelayMsMax + 5, () => fired.push(name), "ref"),
  );
  for (const stepMs of [timerDelayMsMax, timerDelayMsMax, 4]) t.mock.timers.tick(stepMs);
  assert.equal(fired.length, 0);
  cancelled!.cancel();
  t.mock.timers.tick(1);
  assert.deepEqual(fired, ["kept"]);
});
