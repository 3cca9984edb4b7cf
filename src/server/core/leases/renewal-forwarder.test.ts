import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { type BatchedTtl, renewalBatchesMax, renewalsPerBatchMax } from "../../peer/index.ts";
import { RenewalForwarder } from "./renewal-forwarder.ts";

const singleTtl = 99n;

function startForwarder() {
  const clock = new ManualClock();
  const batches: ({ ids: readonly bigint[] } & PromiseWithResolvers<BatchedTtl[] | undefined>)[] = [];
  const leadership = new AbortController();
  const forwarder = new RenewalForwarder({
    clock,
    leader: 2n,
    replaced: leadership.signal,
    queries: {
      renewLease: async () => singleTtl,
      renewLeases(_, ids, signal) {
        const batch = { ids, ...Promise.withResolvers<BatchedTtl[] | undefined>() };
        signal?.addEventListener("abort", () => batch.reject(signal.reason));
        batches.push(batch);
        return batch.promise;
      },
    },
  });
  const renew = async (ids: readonly bigint[]) => {
    const renewals = ids.map((id) => forwarder.renew(id));
    await clock.yield();
    return renewals;
  };
  return { clock, batches, leadership, renew };
}

const burst = Array.from({ length: renewalBatchesMax * renewalsPerBatchMax + 1 }, (_, n) => BigInt(n));

test("renewals of one tick share a request, and those that it leaves out get their own", async () => {
  const { batches, renew } = startForwarder();
  const renewals = await renew([1n, 2n, 1n, 3n]);
  assert.deepEqual(batches[0]!.ids, [1n, 2n, 3n]);
  batches[0]!.resolve([10n, 0n, undefined]);
  assert.deepEqual(await Promise.all(renewals), [10n, 0n, 10n, singleTtl]);
});

test("a renewal neither joins nor waits for a request that was sent before it", async () => {
  const { batches, renew } = startForwarder();
  await renew([1n]);
  const [later] = await renew([1n]);
  batches[1]!.resolve([0n]);
  assert.equal(await later, 0n);
});

test("a burst has a limited number of requests in flight", async () => {
  const { clock, batches, renew } = startForwarder();
  const renewals = await renew(burst);
  assert.equal(batches.length, renewalBatchesMax);
  for (const { ids, resolve } of batches) {
    resolve([...ids]);
    await clock.yield();
  }
  assert.deepEqual(await Promise.all(renewals), burst);
});

test("a new leader cancels sent and unsent renewals", async () => {
  const { leadership, renew } = startForwarder();
  const renewals = await renew(burst);
  leadership.abort();
  assert.ok((await Promise.allSettled(renewals)).every(({ status }) => status === "rejected"));
});

test("a leader that does not know batches is offered only one", async () => {
  const { batches, renew } = startForwarder();
  const [first] = await renew([1n]);
  batches[0]!.resolve(undefined);
  assert.equal(await first, singleTtl);
  assert.deepEqual(await Promise.all(await renew([2n])), [singleTtl]);
  assert.equal(batches.length, 1);
});
