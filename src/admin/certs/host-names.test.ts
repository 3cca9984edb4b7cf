import assert from "node:assert/strict";
import { test } from "node:test";
import { normalizeHost } from "./host-names.ts";

test("hosts are converted to the form that a SAN has", () => {
  for (const [given, expected] of [
    ["10.0.0.1", "10.0.0.1"],
    ["[2001:DB8:0::1]", "2001:db8::1"],
    ["64:ff9b::10.0.0.1", "64:ff9b::a00:1"],
    ["::ffff:10.0.0.1", "10.0.0.1"],
    ["münchen.example", "xn--mnchen-3ya.example"],
    ["m1.example.com.", "m1.example.com"],
    ["*.etcd.svc", "*.etcd.svc"],
    ["project_etcd_1", "project_etcd_1"],
  ]) {
    assert.equal(normalizeHost(given!), expected);
  }
});

test("what is no host is rejected", () => {
  for (const given of [
    "",
    "10.0.0.4:2379",
    "fe80::1%eth0",
    "10.0.0",
    "https://m1",
    "a b",
    "a..b",
    "-a",
    "a".repeat(64),
  ]) {
    assert.throws(() => normalizeHost(given), /a host must be an IP address or a DNS name/, given);
  }
  assert.throws(() => normalizeHost("etcd-member"), /reserved/);
});
