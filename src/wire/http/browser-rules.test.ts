import assert from "node:assert/strict";
import { test } from "node:test";
import { type BrowserRules, browserRejection } from "./browser-rules.ts";

const rules: BrowserRules = { corsOrigins: ["https://dash.test"], hostNames: ["etcd.test"], hostSetting: "--names" };
const chromium = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/156.0.0.0";

function check(line: string, headers: Record<string, string>, given = rules) {
  const [method, url] = line.split(" ") as [string, string];
  const { host, protocol } = new URL(url);
  const request = { method, host, isTls: protocol === "https:", headers: new Map(Object.entries(headers)) };
  return browserRejection(given, request);
}

const cases: readonly (readonly [string, string, Record<string, string>, number?])[] = [
  ["curl behind an alias", "POST http://alias.test:2379", { "user-agent": "curl/8" }],
  ["Node's fetch behind an alias", "GET http://alias.test", { "accept-language": "*", "sec-fetch-mode": "cors" }],
  ["PowerShell behind an alias", "GET http://alias.test", { "user-agent": "Mozilla/5.0 (Windows NT) PowerShell/7" }],
  ["a listed origin, under any name", "POST http://alias.test", { origin: "https://dash.test" }],
  ["a library that names the server", "GET http://10.0.0.1:2379", { origin: "http://10.0.0.1:2379" }],
  ["one that does so without a scheme", "GET http://[::1]:2379", { origin: "[::1]:2379" }],
  ["one that does so with http over TLS", "GET https://alias.test:2379", { origin: "http://alias.test:2379" }],
  ["the own page under an advertised name", "POST http://etcd.test", { origin: "http://ETCD.test" }],
  ["the own page behind a TLS terminator", "GET http://etcd.test", { origin: "https://etcd.test" }],
  [
    "the own page with a rewritten Host",
    "POST http://127.0.0.1",
    { origin: "https://a.test", "sec-fetch-site": "same-origin" },
  ],
  ["a link", "GET http://localhost", { "sec-fetch-site": "cross-site", "sec-fetch-dest": "document" }],
  [
    "a request that a proxy has allowed",
    "POST http://a.test",
    { origin: "http://b.test", "sec-etcd-browser-checked": "1" },
  ],
  ["another site", "POST http://localhost:2379", { origin: "http://other.test" }, 403],
  ["another port", "POST http://localhost:2379", { origin: "http://localhost:8080" }, 403],
  ["port 80 of a server on port 443", "GET https://etcd.test", { origin: "http://etcd.test" }, 403],
  ["a sandboxed page", "POST https://etcd.test", { origin: "null" }, 403],
  ["a form", "POST http://localhost", { "sec-fetch-site": "cross-site", "sec-fetch-dest": "document" }, 403],
  ["a frame", "GET http://localhost", { "sec-fetch-site": "same-site", "sec-fetch-dest": "iframe" }, 403],
  ["a rebound POST", "POST http://alias.test", { origin: "http://alias.test" }, 421],
  ["a rebound GET", "GET http://alias.test", { "user-agent": chromium }, 421],
  ["a rebound GET in disguise", "GET http://alias.test", { "user-agent": "node", "accept-language": "*" }, 421],
];

for (const [name, line, headers, status] of cases) {
  test(`${name} is ${status === undefined ? "served" : "rejected"}`, () => {
    assert.equal(check(line, headers)?.status, status);
    assert.equal(check(line, headers, { corsOrigins: ["*"], hostNames: [] }), undefined);
  });
}

test("a rejection names the setting that would allow the request", () => {
  assert.match(check("POST http://a.test", { origin: "http://a.test" })!.message, /"a.test" .* add it to --names/);
  assert.match(check("POST http://localhost", { origin: "http://a.test" })!.message, /"http:\/\/a.test", which --cors/);
});

test("allowing all names does not allow other origins", () => {
  const anyName = { corsOrigins: [], hostNames: ["*"] };
  assert.equal(check("POST http://a.test", { origin: "http://a.test" }, anyName), undefined);
  assert.equal(check("POST http://a.test", { origin: "http://b.test" }, anyName)?.status, 403);
});
