// Users, roles, members and statistics of the v2 API: the same conversation with upstream etcd 3.4 and with the
// appliance.
import assert from "node:assert/strict";
import { test } from "node:test";
import { startPair, stopPair } from "../../support/pair.ts";
import type { TestServer } from "../../support/server.ts";
import { requireUpstreamMinor } from "../../support/upstream.ts";
import { comparable, levelIndexes } from "./comparable.ts";
import { requestV2, type V2Request, type V2Response } from "./v2-client.ts";

const json = { "Content-Type": "application/json" };
const as = (user: string, password = user) => ({
  Authorization: `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`,
});

const get = (path: string, headers = {}): V2Request => ({ method: "GET", path, headers });
const send = (method: string, path: string, body?: unknown, headers = {}): V2Request => ({
  method,
  path,
  ...(body !== undefined && { body: typeof body === "string" ? body : JSON.stringify(body) }),
  headers: { ...(typeof body === "object" && json), ...headers },
});
const user = (name: string, more: object = {}, headers = {}) =>
  send("PUT", `/v2/auth/users/${name}`, { user: name, ...more }, headers);
const role = (name: string, more: object = {}, headers = {}) =>
  send("PUT", `/v2/auth/roles/${name}`, { role: name, ...more }, headers);
const kv = (read: readonly string[], write: readonly string[]) => ({ kv: { read, write } });

const root = as("root");
const ann = as("ann");

const users: readonly V2Request[] = [
  ...["enable", "users", "roles", "users/", "roles/", "users/ann", "roles/r", "", "x"].map((path) =>
    get(`/v2/auth/${path}`),
  ),
  send("PUT", "/v2/auth/enable"),
  send("DELETE", "/v2/auth/enable"),
  user("ann"),
  user("ann", { password: "ann" }),
  user("ann", { password: "ann", roles: ["r"] }),
  user("bob", { password: "bob", roles: ["r"] }),
  user("bob", { grant: ["r"] }),
  user("bob", { grant: ["s"], roles: ["t"] }),
  user("bob", { revoke: ["none"] }),
  user("bob", {}),
  user("nobody", { grant: ["r"] }),
  send("PUT", "/v2/auth/users/ann", { user: "other" }),
  send("PUT", "/v2/auth/users/ann", "{"),
  send("PUT", "/v2/auth/users/a/b", {}),
  send("POST", "/v2/auth/users/ann", {}),
  send("POST", "/v2/auth/users", {}),
  role("r", { permissions: kv(["/a/*", "/b"], ["/a/*"]) }),
  role("r", { permissions: kv([], []) }),
  role("s"),
  role("s", { grant: kv(["/s"], ["/s"]) }),
  role("s", { grant: kv(["/s"], []) }),
  role("s", { grant: kv(["/t"], []), permissions: kv(["/u"], []) }),
  role("s", { revoke: kv(["/s", "/none"], []) }),
  role("s", { revoke: kv(["/none"], []) }),
  role("none", { grant: kv(["/s"], []) }),
  role("root", { grant: kv(["/s"], []) }),
  send("DELETE", "/v2/auth/roles/root"),
  send("DELETE", "/v2/auth/roles/none"),
  send("DELETE", "/v2/auth/users/none"),
  user("ann", { grant: ["r"] }),
  get("/v2/auth/users/ann"),
  get("/v2/auth/users/bob"),
  get("/v2/auth/users"),
  get("/v2/auth/roles"),
  get("/v2/auth/roles/s"),
  user("root", { password: "root" }),
  send("PUT", "/v2/auth/enable"),
  send("PUT", "/v2/auth/enable"),
  send("PUT", "/v2/auth/enable", undefined, root),
  get("/v2/auth/enable"),
  get("/v2/auth/users"),
  get("/v2/auth/users", ann),
  get("/v2/auth/users", root),
  get("/v2/auth/roles", root),
  // The guest may do everything until somebody forbids it.
  send("PUT", "/v2/keys/a/1", "value=1"),
  role("guest", { revoke: kv(["/*"], ["/*"]) }, root),
  send("PUT", "/v2/keys/a/1", "value=1"),
  get("/v2/keys/a/1"),
  get("/v2/keys/a/1", ann),
  get("/v2/keys/b", ann),
  get("/v2/keys/b/c", ann),
  get("/v2/keys/a?recursive=true", ann),
  get("/v2/keys/a/?recursive=true", ann),
  get("/v2/keys/b?recursive=true", ann),
  get("/v2/keys/a/1?wait=true&waitIndex=1", as("ann", "wrong")),
  get("/v2/keys/a/1", as("none")),
  get("/v2/keys/a/1", { Authorization: "Bearer x" }),
  get("/v2/keys/a/1", { Authorization: "Basic x" }),
  send("PUT", "/v2/keys/a/2", "value=2", ann),
  send("PUT", "/v2/keys/b", "value=2", ann),
  send("DELETE", "/v2/keys/a?recursive=true", undefined, ann),
  send("DELETE", "/v2/keys/a?recursive=true", undefined, root),
  send("POST", "/v2/members", { peerURLs: ["http://127.0.0.1:1"] }, ann),
  send("DELETE", "/v2/auth/users/root", undefined, root),
  send("DELETE", "/v2/auth/enable", undefined, ann),
  send("DELETE", "/v2/auth/enable", undefined, root),
  send("DELETE", "/v2/auth/users/root"),
  send("DELETE", "/v2/auth/roles/r"),
  get("/v2/auth/users/ann"),
  get("/v2/auth/users"),
];

const badUrls = ["http://127.0.0.1", "ftp://127.0.0.1:1", "http://127.0.0.1:1/x", "x"];
const members: readonly V2Request[] = [
  get("/v2/members"),
  get("/v2/members/"),
  get("/v2/members/leader"),
  get("/v2/members/none"),
  get("/v2/machines"),
  { method: "HEAD", path: "/v2/machines" },
  { method: "HEAD", path: "/v2/members" },
  send("POST", "/v2/machines"),
  send("POST", "/v2/members", "peerURLs=x"),
  send("POST", "/v2/members", "", json),
  send("POST", "/v2/members", "x", json),
  send("POST", "/v2/members", {}),
  send("POST", "/v2/members", { peerURLs: "x" }),
  send("POST", "/v2/members", { peerURLs: [1] }),
  ...badUrls.map((url) => send("POST", "/v2/members", { peerURLs: [url] })),
  send("DELETE", "/v2/members"),
  send("PUT", "/v2/members/", {}),
  send("DELETE", "/v2/members/abc"),
  send("DELETE", "/v2/members/xyz"),
  send("PUT", "/v2/members/abc", { peerURLs: ["http://127.0.0.1:1"] }),
  ...["store", "self", "leader"].map((name) => send("POST", `/v2/stats/${name}`)),
  ...["/v2/stats", "/v2/stats/", "/v2/", "/v2/x", "/v2//keys", "/v2/members/../keys"].map((path) => get(path)),
];

/** IDs and addresses are each server's own. */
function masked(response: V2Response, request: V2Request, { endpoint }: TestServer): V2Response {
  const { status, headers, body } = comparable(response, request);
  const shown = body
    .replaceAll(endpoint, "<endpoint>")
    .replace(/"id":"[0-9a-f]+"/g, '"id":"<id>"')
    .replace(/"peerURLs":\["http[^"]*"/g, '"peerURLs":["<url>"');
  return { status, headers, body: shown };
}

test("users, roles, members and invalid requests get the responses of upstream etcd", async (t) => {
  if (!requireUpstreamMinor(t, { max: 4 })) return;
  const pair = await startPair(["--enable-v2"]);
  t.after(() => stopPair(pair));
  const { subject, upstream } = pair;
  await levelIndexes([subject, upstream]);
  for (const request of [...users, ...members]) {
    const responses = await Promise.all(
      [subject, upstream].map(async (server) => masked(await requestV2(server.endpoint, request), request, server)),
    );
    const { method, path, body = "" } = request;
    assert.deepEqual(responses[0], responses[1], `${method} ${path} ${body}`);
  }
});

test("statistics have the fields of upstream etcd", async (t) => {
  if (!requireUpstreamMinor(t, { max: 4 })) return;
  const pair = await startPair(["--enable-v2"]);
  t.after(() => stopPair(pair));
  for (const name of ["self", "leader", "store"]) {
    const shapes = await Promise.all(
      [pair.subject, pair.upstream].map(async ({ endpoint }) => {
        const { status, headers, body } = await requestV2(endpoint, get(`/v2/stats/${name}`));
        return { status, headers, shape: shapeOf(JSON.parse(body)) };
      }),
    );
    assert.deepEqual(shapes[0], shapes[1], name);
  }
});

/** Names and types of all fields, in order. */
function shapeOf(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return typeof value;
  return Object.entries(value).map(([name, field]) => [name, shapeOf(field)]);
}

test("metrics count requests as upstream etcd does", async (t) => {
  if (!requireUpstreamMinor(t, { max: 4 })) return;
  const pair = await startPair(["--enable-v2"]);
  t.after(() => stopPair(pair));
  const asked = [
    send("PUT", "/v2/keys/a", "value=1"),
    send("PUT", "/v2/keys/a?prevExist=false", "value=1"),
    get("/v2/keys/a?quorum=true"),
    get("/v2/keys/none"),
    get("/v2/keys/a?wait=true&waitIndex=4"),
  ];
  const counted = await Promise.all(
    [pair.subject, pair.upstream].map(async ({ endpoint }) => {
      for (const request of asked) await requestV2(endpoint, request);
      const text = await (await fetch(`http://${endpoint}/metrics`)).text();
      return text
        .split("\n")
        .filter((line) => /^etcd_http_(received|failed)|^etcd_debugging_store_watch/.test(line))
        .sort();
    }),
  );
  assert.deepEqual(counted[0], counted[1]);
});
