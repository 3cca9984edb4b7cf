import assert from "node:assert/strict";
import { test } from "node:test";
import { redactArguments, redactCredentials } from "./redact.ts";

test("a URL is shown without its user and password", () => {
  const shown = {
    "https://u:secret@host:2379/a": "https://***@host:2379/a",
    "https://secret@host": "https://***@host",
    "http://u:se/cr?et@host:1": "http://***@host:1",
    "m1=http://a:2380,m2=http://u:secret@b:2380": "m1=http://a:2380,m2=http://***@b:2380",
    '"u:secret@host:1" [u:secret@host:1]': '"***@host:1" [***@host:1]',
    'cannot reach "http://u:secret@host": no': 'cannot reach "http://***@host": no',
  };
  for (const [text, wanted] of Object.entries(shown)) assert.equal(redactCredentials(text), wanted);
});

test("a text without credentials stays as it is", () => {
  const texts = [
    "http://host:2379/a@b",
    "http://host/a@b",
    "http://a:2379,http://b:2379/c@d",
    "user@host",
    '"http://a:1","b@c"',
  ];
  for (const text of texts) assert.equal(redactCredentials(text), text);
});

test("a command line is shown without its secrets", () => {
  const shown = [
    ["--user=root:secret put a b", "--user=root:*** put a b"],
    ["--user root:secret --password secret get a", "--user root:*** --password *** get a"],
    ["--user root get secret", "--user root get secret"],
    ["-discovery-password=secret --name=m1", "-discovery-password=*** --name=m1"],
    ["user add --no-password root", "user add --no-password root"],
    ["--auth-jwt-token secret get a", "--auth-jwt-token *** get a"],
    ["user add root:secret", "user add root:***"],
    ["--discovery=http://u:secret@host/t", "--discovery=http://***@host/t"],
  ] as const;
  for (const [given, wanted] of shown) {
    assert.equal(redactArguments(given.split(" ")).join(" "), wanted);
  }
});
