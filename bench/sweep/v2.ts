// The v2 API, with a tenth as many nodes as there are shared keys.
import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { type Pattern, repeat, repeatInLanes } from "./patterns.ts";
import { formatKey, type Session, value } from "./session.ts";

const form = `value=${value.toString("hex", 0, 100)}`;

/** @param line - the method and the path below /v2/keys */
async function send({ endpoint }: Session, line: string, body = ""): Promise<string> {
  const [method, path] = line.split(" ");
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  const sent = request(`http://${endpoint}/v2/keys/${path}`, { method, headers }).end(body);
  const [response] = await once(sent, "response");
  const result = await text(response);
  assert.ok(response.statusCode < 300, result);
  return result;
}

function each(toLine: (n: number) => string, body?: string): Pattern {
  return (session) => repeatInLanes(session.keys / 10, (n) => send(session, toLine(n), body));
}

/** The size of the result is that of the response. */
function list(path: string): Pattern {
  return (session) => repeat(10, async () => (await send(session, `GET ${path}`)).length);
}

/** Each needs the nodes of the earlier ones. */
export const v2Patterns: Readonly<Record<string, Pattern>> = {
  set: each((n) => `PUT ${formatKey("tree/", n)}`, form),
  get: each((n) => `GET ${formatKey("tree/", n)}`),
  "get with quorum": each((n) => `GET ${formatKey("tree/", n)}?quorum=true`),
  "list recursively": list("tree?recursive=true&sorted=true"),
  "append with a TTL": each(() => "POST queue", `${form}&ttl=600`),
  "list the queue": list("queue?sorted=true"),
  "list the root": list(""),
  "wait and set": (session) =>
    repeatInLanes(session.keys / 100, async (n) => {
      const { node } = JSON.parse(await send(session, `PUT waited/${n}`, form));
      const waiting = send(session, `GET waited/${n}?wait=true&waitIndex=${node.modifiedIndex + 1}`);
      await Promise.all([waiting, send(session, `PUT waited/${n}`, form)]);
    }),
  "delete recursively": (session) => send(session, "DELETE tree?recursive=true").then(() => session.keys),
};
