import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdErrors } from "../../platform/base/index.ts";
import { ClientError, Status } from "./index.ts";
import { policyLimits } from "./limits.ts";
import { StreamLoop } from "./stream-loop.ts";

const broken = new ClientError({ code: Status.unavailable, message: "broken" });
const refused = new ClientError({ code: Status.permissionDenied, message: "refused" });
const stale = new ClientError({ code: Status.unauthenticated, message: "stale" });

/** A loop over streams that end as scripted: with an error, or normally (undefined). */
function loopOver(script: readonly (ClientError | undefined)[]) {
  const log: string[] = [];
  let opened = 0;
  const { promise: over, resolve: end } = Promise.withResolvers<void>();
  const loop = new StreamLoop({
    deps: {
      monotonicMs: () => 0,
      after(delayMs, run) {
        log.push(`pause ${delayMs}`);
        queueMicrotask(run);
        return { cancel() {} };
      },
      fraction: () => 0,
    },
    async openStream() {
      opened += 1;
      return { cancel: () => log.push("cancelled") };
    },
    async serve() {
      log.push(`stream ${opened}`);
      if (opened > script.length) {
        loop.stop();
        end();
        return;
      }
      const error = script[opened - 1];
      if (error !== undefined) throw error;
    },
    isCuredByLogin: (error) => error === stale,
    leaderlessMax: 2,
    onFailure(error) {
      log.push(`failed: ${error.message}`);
      loop.stop();
      end();
    },
  });
  return { loop, log, over };
}

test("a stream is reopened at once and then with a backoff, until the loop is stopped", async () => {
  const { loop, log, over } = loopOver([undefined, broken]);
  loop.begin();
  assert.ok(loop.isRunning);
  await over;
  assert.ok(!loop.isRunning);
  assert.deepEqual(log, ["stream 1", "stream 2", "pause 25", "stream 3"]);
});

test("a non-retryable error is reported to the user", async () => {
  const { loop, log, over } = loopOver([broken, refused]);
  loop.begin();
  await over;
  assert.deepEqual(log, ["stream 1", "stream 2", "failed: refused"]);
});

test("a stream that opens after the stop is cancelled and not used", async () => {
  const { loop, log } = loopOver([]);
  loop.begin();
  loop.stop();
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(log, ["cancelled"]);
});

test("timeouts and overload are never final; stale tokens and missing leaders are after their limits", async () => {
  for (const [error, streams] of [
    [new ClientError(etcdErrors.NotProposed), 21],
    [new ClientError(etcdErrors.RequestTooManyRequests), 21],
    [new ClientError(etcdErrors.NoSpace), 21],
    [new ClientError(etcdErrors.NoLeader), 3],
    [stale, policyLimits.loginsMax + 1],
  ] as const) {
    const { loop, log, over } = loopOver(Array(20).fill(error));
    loop.begin();
    await over;
    assert.equal(
      log.findLast((line) => line.startsWith("stream")),
      `stream ${streams}`,
      error.message,
    );
  }
});
