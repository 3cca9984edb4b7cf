import { type ServerKind, TestServer } from "../../support/server.ts";
import { conversation } from "./conversation.ts";
import { type JsonResponse, normalizeSpaces, requestJson } from "./json-client.ts";

/** Values that depend on randomness, the clock or the disk, not on the request. */
const masks: readonly (readonly [RegExp, string])[] = [
  [/"token":"[^"]*"/, '"token":"<token>"'],
  [/"(dbSize|dbSizeInUse|raftIndex|raftAppliedIndex)":"\d+"/g, '"$1":"<$1>"'],
  [/"(version|storageVersion)":"3\.7\.\d+"/g, '"$1":"<$1>"'],
  // Of a whole database, which upstream etcd keeps as pages.
  [/"hash":\d+\}/, '"hash":"<hash>"}'],
  // Locks are named after leases, whose IDs are random.
  [/"key":"bG9jay[^"]*"/, '"key":"<lock>"'],
  [/\{(?:"remaining_bytes":"\d+",)?"blob":".*/s, "<snapshot>"],
];

/** Sends every request to a new member. */
export async function runConversation(kind: ServerKind): Promise<readonly JsonResponse[]> {
  const server = await TestServer.start(kind);
  try {
    return await sendRequests(server.endpoint);
  } finally {
    await server.stop();
  }
}

async function sendRequests(endpoint: string): Promise<readonly JsonResponse[]> {
  const responses: JsonResponse[] = [];
  let token = "";
  for (const request of conversation) {
    const headers = Object.fromEntries(
      Object.entries(request.headers ?? {}).map(([name, sent]) => [name, sent.replace("TOKEN", token)]),
    );
    const response = normalizeSpaces(await requestJson(endpoint, { ...request, headers }));
    token = /"token":"([^"]*)"/.exec(response.body)?.[1] ?? token;
    const body = masks.reduce((text, [pattern, shown]) => text.replace(pattern, shown), response.body);
    responses.push({ ...response, body });
  }
  return responses;
}
