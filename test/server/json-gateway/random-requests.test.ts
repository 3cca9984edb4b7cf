// Random JSON requests get the same status and body from both servers. A failure shows how to repeat it:
//
//     TEST_SEED=<seed> ETCD_DIFFERENTIAL_PATH=<path> npm test -- test/server/json-gateway/random-requests.test.ts
//
// Against upstream etcd 3.6 or later (ETCD_UPSTREAM) bodies are compared byte for byte, also those of broken requests.
// Earlier ones have an older gateway: there errors have another form, and other requests count as invalid.

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { checkProperty, fc } from "../../../src/platform/base/testing/fast-check.ts";
import { byTier, testSeed } from "../../../src/platform/base/testing/test-run.ts";
import { hideKnownDifferences } from "../../conformance/known-differences.ts";
import type { Revisions } from "../../conformance/random-requests.ts";
import { onBoth, startPair, stopPair } from "../../support/pair.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import { type JsonResponse, normalizeSpaces, requestJson } from "./json-client.ts";
import { type RandomJson, randomJson } from "./random-json.ts";
import { withErrorField } from "./recorded-responses.ts";

const scale = Number(process.env.ETCD_DIFFERENTIAL_SCALE ?? 1);
const path = process.env.ETCD_DIFFERENTIAL_PATH;
const sequenceCount = byTier({ gate: 12, full: 30, explore: 100 }) * scale;

/** grpc-gateway 1 adds `error`, and has its own status for two codes. */
function toCurrentErrorFormat(response: JsonResponse): JsonResponse {
  const { error, code, message } = JSON.parse(response.body.split("\n")[0]!);
  if (typeof error !== "string") return response;
  const status = response.status === 412 ? 400 : response.status === 408 ? 499 : response.status;
  return { ...response, status, body: JSON.stringify({ code, message }) };
}

/** Where the methods themselves, not their JSON, are known to differ from those of 3.7. */
function withoutLaterChanges(response: JsonResponse, rpc: string, request: string): JsonResponse {
  // Which of several errors in a transaction is returned.
  if (rpc.endsWith("/Txn") && response.status !== 200 && response.body.includes("etcdserver: ")) {
    return { ...response, status: 0, body: "refused" };
  }
  // Ranges of keys without values leave out leases.
  if (!/keys_?only/i.test(request)) return response;
  return { ...response, body: response.body.replace(/,"lease":"\d+"/g, "") };
}

/** The ID that a server chooses for a lease if the request has none. */
const chosenId = /"ID":"(?!9223372036854775807")\d{15,}"/;

interface SentRequest {
  readonly rpc: string;
  readonly body: string;
}

function comparable(response: JsonResponse, { rpc, body }: SentRequest): JsonResponse {
  const isOld = upstreamMinor() < 6;
  // The other steps match text, so the spaces that vary between builds of upstream go first.
  const compact = normalizeSpaces(response);
  const whole = isOld ? toCurrentErrorFormat(compact) : withoutLaterChanges(withErrorField(compact), rpc, body);
  const same = { ...whole, body: whole.body.replace(chosenId, '"ID":"<random>"') };
  if (!isOld && !rpc.endsWith("LeaseTimeToLive")) return same;
  const lines = same.body.trimEnd().split("\n");
  const shown = lines.map((line) => JSON.stringify(hideKnownDifferences(rpc, JSON.parse(line))));
  return { ...same, body: shown.join("\n") };
}

async function compareRequests(
  t: TestContext,
  run: { readonly seed: number; readonly numRuns: number; readonly path?: string },
): Promise<void> {
  if (requireUpstream(t, "etcd") === undefined) return;
  const pair = await startPair();
  t.after(() => stopPair(pair));
  const deps: Revisions = { revision: 1, compacted: 0 };
  let sentCount = 0;
  const compareRequest = async ({ path, rpc, isBroken, build }: RandomJson): Promise<void> => {
    if (isBroken && upstreamMinor() < 6) return;
    sentCount += 1;
    const body = build(deps);
    const responses = await onBoth(pair, ({ endpoint }) => requestJson(endpoint, { path, body }));
    const [appliance, upstream] = [responses.subject, responses.upstream].map((one) => comparable(one, { rpc, body }));
    assert.deepEqual(appliance, upstream, `${path} ${body}`);
    const revision = /"revision":"(\d+)"/.exec(upstream!.body)?.[1];
    deps.revision = Math.max(deps.revision, Number(revision ?? 0));
    if (path.endsWith("compaction") && upstream!.status === 200) {
      deps.compacted = Number(/"revision"\s*:\s*"?(\d+)/.exec(body)?.[1] ?? deps.compacted);
    }
  };
  t.diagnostic(`seed ${run.seed}`);
  const result = await checkProperty(
    fc.property(fc.array(randomJson, { minLength: 10, maxLength: 40 }), async (requests) => {
      for (const request of requests) await compareRequest(request);
    }),
    // Earlier requests are part of the failing case, so shrinking would prove nothing.
    { ...run, endOnFailure: true },
  );
  t.diagnostic(`${sentCount} requests`);
  const replay = `TEST_SEED=${result.seed} ETCD_DIFFERENTIAL_PATH=${result.counterexamplePath}`;
  assert.ok(!result.failed, `${replay}\n${result.errorInstance}`);
}

test("random JSON requests get the responses of upstream etcd", (t) =>
  compareRequests(t, { seed: testSeed, numRuns: sequenceCount, ...(path !== undefined && { path }) }));

test("the JSON requests of seed 806337489 get the responses of upstream etcd", (t) =>
  compareRequests(t, { seed: 806_337_489, numRuns: byTier({ gate: 20, full: 100 }) }));
