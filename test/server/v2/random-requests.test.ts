// Random requests to /v2/keys get the same status, headers and body from the appliance and from upstream etcd 3.4. A
// failure shows how to repeat it:
//
//     TEST_SEED=<seed> ETCD_DIFFERENTIAL_PATH=<path> npm test -- test/server/v2/random-requests.test.ts

import assert from "node:assert/strict";
import { test } from "node:test";
import { checkProperty, fc } from "../../../src/platform/base/testing/fast-check.ts";
import { byTier, testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { onBoth, startPair, stopPair } from "../../support/pair.ts";
import { requireUpstreamMinor } from "../../support/upstream.ts";
import { comparable, levelIndexes } from "./comparable.ts";
import { type BuildV2, randomV2 } from "./random-v2.ts";
import { openV2, readV2, requestV2, type V2Request, type V2Response } from "./v2-client.ts";

const scale = Number(process.env.ETCD_DIFFERENTIAL_SCALE ?? 1);
const path = process.env.ETCD_DIFFERENTIAL_PATH;
const sequenceCount = byTier({ gate: 15, full: 30, explore: 100 }) * scale;

async function responseTo(endpoint: string, request: V2Request): Promise<V2Response> {
  if (!request.path.includes("wait=true")) return requestV2(endpoint, request);
  const waiting = await openV2(endpoint, request);
  await requestV2(endpoint, { method: "PUT", path: "/v2/keys/end", body: "value=" });
  return readV2(waiting);
}

test("random requests to /v2/keys get the responses of upstream etcd", async (t) => {
  if (!requireUpstreamMinor(t, { max: 4 })) return;
  const pair = await startPair(["--enable-v2"]);
  t.after(() => stopPair(pair));
  let index = await levelIndexes([pair.subject, pair.upstream]);
  let sentCount = 0;
  const compareRequest = async (build: BuildV2): Promise<void> => {
    sentCount += 1;
    const request = build(index);
    const responses = await onBoth(pair, ({ endpoint }) => responseTo(endpoint, request));
    const subject = comparable(responses.subject, request);
    const upstream = comparable(responses.upstream, request);
    assert.deepEqual(subject, upstream, JSON.stringify(request));
    index = Math.max(index, Number(upstream.headers["x-etcd-index"] ?? 0));
  };
  t.diagnostic(`seed ${seed}`);
  const result = await checkProperty(
    fc.property(fc.array(randomV2, { minLength: 10, maxLength: 40 }), async (requests) => {
      for (const request of requests) await compareRequest(request);
    }),
    // Earlier requests are part of the failing case, so shrinking would prove nothing.
    { seed, numRuns: sequenceCount, endOnFailure: true, ...(path !== undefined && { path }) },
  );
  t.diagnostic(`${sentCount} requests`);
  const replay = `TEST_SEED=${result.seed} ETCD_DIFFERENTIAL_PATH=${result.counterexamplePath}`;
  assert.ok(!result.failed, `${replay}\n${result.errorInstance}`);
});
