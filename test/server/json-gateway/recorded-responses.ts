import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { JsonResponse } from "./json-client.ts";
import { runConversation } from "./run-conversation.ts";

/** The responses of upstream etcd 3.7.5 to the conversation, one per line. */
export const gatewayRecordingFile = join(import.meta.dirname, "testdata/official-3.7.5.jsonl");

export async function recordGateway(): Promise<string> {
  const responses = await runConversation("upstream");
  return responses.map((response) => `${JSON.stringify(response)}\n`).join("");
}

/** A response of upstream etcd 3.7 with the field `error`, which the appliance adds for clients of 3.4 and 3.5. */
export function withErrorField(response: JsonResponse): JsonResponse {
  return {
    ...response,
    body: response.body.replace(/^(\{"code":\d+,"message":("(?:[^"\\]|\\.)*"))\}$/, '$1,"error":$2}'),
  };
}

export function recordedResponses(): readonly JsonResponse[] {
  const lines = readFileSync(gatewayRecordingFile, "utf8").trimEnd().split("\n");
  return lines.map((line) => JSON.parse(line));
}
