import { readFileSync } from "node:fs";
import { join } from "node:path";
import { holdConversation } from "./hold-conversation.ts";
import type { JsonAnswer } from "./json-client.ts";

/** What upstream etcd 3.7.4 answered to the conversation, one answer a line. */
export const gatewayRecordingFile = join(import.meta.dirname, "testdata/official-3.7.4.jsonl");

export async function recordGateway(): Promise<string> {
  const answers = await holdConversation("official");
  return answers.map((answer) => `${JSON.stringify(answer)}\n`).join("");
}

export function recordedAnswers(): readonly JsonAnswer[] {
  const lines = readFileSync(gatewayRecordingFile, "utf8").trimEnd().split("\n");
  return lines.map((line) => JSON.parse(line));
}
