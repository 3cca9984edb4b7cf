// Goal: every route, and every kind of invalid request, gets byte for byte the response of upstream etcd 3.7. Method:
// one conversation with a fresh member, compared with the recorded responses of upstream etcd.
import assert from "node:assert/strict";
import { test } from "node:test";
import { routes } from "../../../src/wire/http/gateway/routes.ts";
import { conversation } from "./conversation.ts";
import type { JsonResponse } from "./json-client.ts";
import { recordedResponses, withErrorField } from "./recorded-responses.ts";
import { runConversation } from "./run-conversation.ts";

/** Pairs each response with its request, so that a diff identifies the request. */
function shown(responses: readonly JsonResponse[]): readonly unknown[] {
  return responses.map((response, index) => {
    const { path, body } = conversation[index]!;
    return { request: `${path} ${String(body).slice(0, 200)}`, answer: response };
  });
}

test("every route and every invalid request gets the response of upstream etcd 3.7", async () => {
  assert.deepEqual(shown(await runConversation("appliance")), shown(recordedResponses().map(withErrorField)));
});

test("the conversation covers every route except endless streams", () => {
  const asked = new Set(conversation.map(({ path }) => path));
  const endless = ["/v3/watch", "/v3/election/observe"];
  assert.deepEqual(
    [...routes.keys()].filter((path) => !asked.has(path)),
    endless,
  );
});
