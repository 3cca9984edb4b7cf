import assert from "node:assert/strict";
import { test } from "node:test";
import { findHttpProxy } from "./http-proxy.ts";

const env = { http_proxy: "web:3128", HTTPS_PROXY: "http://secure:3129" };
const proxyOf = (url: string, more: Readonly<Record<string, string>> = {}) =>
  findHttpProxy(new URL(url), { ...env, ...more })?.host;

test("each scheme has its own HTTP proxy, and loopback addresses bypass it", () => {
  assert.equal(proxyOf("http://10.0.0.1:2379"), "web:3128");
  assert.equal(proxyOf("https://10.0.0.1:2379"), "secure:3129");
  for (const host of ["localhost", "127.0.0.2", "[::1]"]) {
    assert.equal(proxyOf(`http://${host}:2379`), undefined);
  }
  assert.equal(proxyOf("unix://m1:2379"), undefined);
});

test("no_proxy excludes addresses, ranges and domains, as Go's HTTP client reads it", () => {
  const isExcepted = (host: string, rule: string) =>
    proxyOf(`http://${host}:2379`, { no_proxy: `other, ${rule}` }) === undefined;
  const excepted = [
    ["10.0.0.1", "*"],
    ["10.0.0.1", "10.0.0.1"],
    ["10.0.0.1", "10.0.0.0/24"],
    ["m1.test", "test"],
    ["m1.test", ".test"],
    ["m1.test", "*.test"],
    ["m1.test", "M1.TEST"],
    ["m1.test", "m1.test:2379"],
    ["[fd00::1]", "fd00::1"],
    ["[fd00::1]", "fd00::/8"],
  ] as const;
  for (const [host, rule] of excepted) assert.ok(isExcepted(host!, rule!), `${host} ${rule}`);
  const others = [
    ["10.0.1.1", "10.0.0.0/24"],
    ["10.0.0.1", "10.0.0.0/33"],
    ["[fd00::1]", "fd00::/129"],
    ["10.0.0.1", "0.0.1"],
    ["m1.test", "m1.test:80"],
    ["test", ".test"],
    ["mytest", "test"],
    ["m1.test", "10.0.0.0/8"],
  ] as const;
  for (const [host, rule] of others) assert.ok(!isExcepted(host!, rule!), `${host} ${rule}`);
});

test("a proxy with another scheme is rejected, and the error names it", () => {
  assert.throws(() => proxyOf("http://10.0.0.1", { http_proxy: "socks5://web:1080" }), /http_proxy/);
});
