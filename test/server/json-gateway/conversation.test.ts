// Goal: every route, and every kind of mistake in a request, is answered byte for byte as by upstream etcd 3.7. Method:
// one conversation with a fresh member, compared with the recorded responses of upstream etcd.
import assert from "node:assert/strict";
import { test } from "node:test";
import { routes } from "../../../src/wire/http/gateway/routes.ts";
import { conversation } from "./conversation.ts";
import { holdConversation } from "./hold-conversation.ts";
import type { JsonResponse } from "./json-client.ts";
import { recordedResponses } from "./recorded-responses.ts";

/** Each answer behind its request, so that a difference says which it is. */
function shown(responses: readonly JsonResponse[]): readonly unknown[] {
  return responses.map((response, index) => {
    const { path, body } = conversation[index]!;
    return { request: `${path} ${String(body).slice(0, 200)}`, answer: response };
  });
}

test("every route and every mistake is answered as by upstream etcd 3.7", async () => {
  assert.deepEqual(shown(await holdConversation("ours")), shown(recordedResponses()));
});

test("the conversation leaves no route out but streams without an end", () => {
  const asked = new Set(conversation.map(({ path }) => path));
  const endless = ["/v3/watch", "/v3/election/observe"];
  assert.deepEqual(
    [...routes.keys()].filter((path) => !asked.has(path)),
    endless,
  );
});
