// Requests to a fresh member one after the other: every route, and what is wrong with requests. `TOKEN` is what the last authentication
// gave. What upstream etcd 3.7.4 answered is in testdata/; `npm run record` records it again.
import type { JsonRequest } from "./json-client.ts";

const base64 = (text: string) => Buffer.from(text).toString("base64");

function json(path: string, body: unknown, headers?: JsonRequest["headers"]): JsonRequest {
  return { path: `/v3/${path}`, body: JSON.stringify(body), ...(headers && { headers }) };
}

const [key, value] = [base64("key"), base64("value")];
const all = { key: "AA==", range_end: "AA==" };
const member = "10276657743932975437";
const token = { Authorization: "TOKEN" };

const everyRoute: readonly JsonRequest[] = [
  json("kv/put", { key, value }),
  json("kv/put", { key, value: "", lease: "0", prev_kv: true }),
  json("kv/range", { key }),
  json("kv/range", { ...all, sort_order: "DESCEND", sort_target: "MOD", limit: 1 }),
  json("kv/txn", {
    compare: [{ key, target: "VERSION", version: "2" }],
    success: [
      { request_put: { key: base64("other"), value } },
      { request_range: all },
      { request_delete_range: { key, prev_kv: true } },
      { request_txn: { failure: [{ request_put: { key } }] } },
    ],
  }),
  json("kv/deleterange", { ...all, prev_kv: true }),
  json("kv/compaction", { revision: 3, physical: true }),
  json("kv/range", { key, revision: 2 }),
  json("lease/grant", { ID: 7, TTL: "100000" }),
  json("lease/grant", { ID: 7, TTL: 100 }),
  json("lease/keepalive", { ID: "7" }),
  json("lease/keepalive", { ID: "8" }),
  json("kv/put", { key, value, lease: 7 }),
  json("lease/timetolive", { ID: 7, keys: true }),
  json("kv/lease/timetolive", { ID: 8 }),
  json("lease/leases", {}),
  json("kv/lease/leases", {}),
  json("lease/revoke", { ID: 7 }),
  json("kv/lease/revoke", { ID: 7 }),
  json("cluster/member/list", { linearizable: true }),
  json("cluster/member/add", { peerURLs: ["nonsense"] }),
  json("cluster/member/add", { peerURLs: ["http://localhost:2380"] }),
  json("cluster/member/remove", { ID: 1 }),
  json("cluster/member/update", { ID: 1, peerURLs: ["http://localhost:1"] }),
  json("cluster/member/promote", { ID: member }),
  json("maintenance/alarm", { action: "GET" }),
  json("maintenance/alarm", { action: "ACTIVATE", memberID: member, alarm: "NOSPACE" }),
  json("maintenance/alarm", {}),
  json("kv/put", { key, value }),
  json("maintenance/alarm", { action: "DEACTIVATE", memberID: member, alarm: 1 }),
  json("maintenance/status", {}),
  json("maintenance/defragment", {}),
  json("maintenance/hash", {}),
  json("maintenance/hashkv", { revision: 0 }),
  json("maintenance/transfer-leadership", { targetID: 1 }),
  json("maintenance/downgrade", { action: "VALIDATE", version: "3.0" }),
  json("maintenance/snapshot", {}),
  json("lock/lock", { name: base64("lock") }),
  json("lock/unlock", { key: base64("lock/none") }),
  json("election/leader", { name: base64("election") }),
  json("lease/grant", { ID: 9, TTL: 100000 }),
  json("election/campaign", { name: base64("election"), lease: 9, value }),
  json("election/leader", { name: base64("election") }),
  json("election/proclaim", { leader: { name: base64("election"), key, rev: 1 }, value }),
  json("election/resign", {}),
  json("auth/status", {}),
  json("auth/user/add", { name: "root", password: "<&>" }),
  json("auth/user/add", { name: "root" }),
  json("auth/user/add", { name: "<you & me>", options: { no_password: true } }),
  json("auth/user/changepw", { name: "root", password: "secret" }),
  json("auth/role/add", { name: "root" }),
  json("auth/role/add", { name: "reader" }),
  json("auth/role/grant", {
    name: "reader",
    perm: { permType: "READ", key, range_end: "AA==" },
  }),
  json("auth/role/get", { role: "reader" }),
  json("auth/role/list", {}),
  json("auth/user/grant", { user: "root", role: "root" }),
  json("auth/user/grant", { user: "<you & me>", role: "reader" }),
  json("auth/user/get", { name: "<you & me>" }),
  json("auth/user/list", {}),
  json("auth/enable", {}),
  json("kv/range", { key }),
  json("auth/authenticate", { name: "root", password: "wrong" }),
  json("auth/authenticate", { name: "root", password: "secret" }),
  json("kv/range", { key }, { Authorization: "nonsense" }),
  json("kv/range", { key }, token),
  json("kv/range", { key }, { Authorization: "Bearer TOKEN" }),
  json("kv/range", { key }, { "Grpc-Metadata-Token": "TOKEN" }),
  json("lease/keepalive", { ID: 9 }),
  json("lease/keepalive", { ID: 9 }, token),
  json("auth/role/revoke", { role: "reader", key, range_end: "AA==" }, token),
  json("auth/user/revoke", { name: "<you & me>", role: "reader" }, token),
  json("auth/user/delete", { name: "<you & me>" }, token),
  json("auth/role/delete", { role: "reader" }, token),
  json("auth/disable", {}, token),
];

const range = (body: string | Buffer): JsonRequest => ({ path: "/v3/kv/range", body });

const badRequests: readonly JsonRequest[] = [
  ...["", " \n", "{}", "null", "[1]", "12", "x", "{", '{"key":', '{"key":"YQ==",}', "{'a':1}"].map(
    range,
  ),
  ...['{"key":"YQ=="} trailing', '{"key":"YQ=="}{', '{"key":"YQ==","key":"YQ=="}'].map(range),
  ...['{"range_end":"","rangeEnd":""}', '{"key":null,"key":null}'].map(range),
  ...['{"key":"Zm9v!"}', '{"key":"YQ="}', '{"key":"-/8="}', '{"key":"YQ"}', '{"key":"_-8"}'].map(
    range,
  ),
  ...['{"key":"YQ==","limit":"1e1","revision":1.0}', '{"key":"YQ==","limit":1.5}'].map(range),
  ...['{"limit":"9223372036854775808"}', '{"limit":" 1"}', '{"limit":true}', '{"limit":{}}'].map(
    range,
  ),
  ...['{"key":"YQ==","sort_order":"NOPE"}', '{"key":"YQ==","sort_order":7}'].map(range),
  ...[
    '{"key":1}',
    '{"keys_only":"true"}',
    '{\n  "é":1,\n "key":[]}',
    '{"key":"\\ud800abcdefgh"}',
  ].map(range),
  ...['{"x":"\\ud800"}', '{"key":"\\x"}', '{"key":"a\nb"}', '{"key":tru}', '{"key":01}'].map(range),
  range(Buffer.from('{"key":"\xff"}', "latin1")),
  range(Buffer.from("\xff", "latin1")),
  { path: "/v3/kv/txn", body: '{"compare":[null]}' },
  { path: "/v3/kv/txn", body: '{"compare":[{"version":1,"lease":2}]}' },
  { path: "/v3/kv/txn", body: '{"compare":{}}' },
  { path: "/v3/maintenance/snapshot", body: "x" },
  { path: "/v3/kv/range", body: "", method: "GET" },
  { path: "/v3/kv/range", body: "", method: "OPTIONS" },
  { path: "/v3/kv/range", body: "{}", headers: { "X-HTTP-Method-Override": "GET" } },
  { path: "/v3/kv/range", body: '{"key":"YQ=="}', headers: { "Content-Type": "application/xml" } },
  { path: "/v3/kv/range", body: '{"key":"YQ=="}', headers: { "Grpc-Timeout": "soon" } },
  { path: "/v3/kv/range/", body: "{}" },
  { path: "/v3/kv/nothing", body: "{}" },
  { path: "/v3/", body: "{}" },
  { path: "/v3", body: "{}" },
  { path: "/v3//kv/./range?a=b", body: '{"key":"YQ=="}' },
  { path: "/v3/kv/%72ange", body: '{"key":"YQ=="}' },
  { path: "/v3beta/kv/range", body: '{"key":"YQ=="}' },
  { path: "/v3alpha/kv/range", body: '{"key":"YQ=="}' },
  { path: "/v3/kv/put", body: `{"key":"YQ==","value":"${"a".repeat(2_200_000)}"}` },
  { path: "/v3/kv/put", body: `{"key":"YQ==","value":"${"a".repeat(3_000_000)}"}` },
];

export const conversation: readonly JsonRequest[] = [...everyRoute, ...badRequests];
