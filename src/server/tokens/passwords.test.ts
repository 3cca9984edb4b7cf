import assert from "node:assert/strict";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import type { PasswordJob } from "./password-work.ts";
import { BcryptPasswords } from "./passwords.ts";

test("a password matches only its own hash, in Go's form", async () => {
  const passwords = new BcryptPasswords(4);
  const hash = await passwords.hash("sécret\u{1f511}");
  assert.match(hash, /^\$2a\$04\$.{53}$/);
  assert.notEqual(hash, await passwords.hash("sécret\u{1f511}"));
  assert.ok(await passwords.matches("sécret\u{1f511}", hash));
  assert.ok(!(await passwords.matches("secret", hash)));
});

test("a hash made by upstream etcd is understood", async () => {
  const passwords = new BcryptPasswords(4);
  const hash = "$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga";
  assert.equal(await passwords.matches("allmine", hash), true);
  assert.equal(await passwords.matches("allmines", hash), false);
});

test("unknown users and users without a password never match", async () => {
  const passwords = new BcryptPasswords(4);
  assert.equal(await passwords.matches("", undefined), false);
  assert.equal(await passwords.matches("", ""), false);
});

test("an unknown user costs a comparison with a valid hash of the configured cost", async (t) => {
  const posted = t.mock.method(Worker.prototype, "postMessage");
  assert.equal(await new BcryptPasswords(7).matches("y", undefined), false);
  const [job] = posted.mock.calls.map((call) => call.arguments[0] as PasswordJob);
  assert.ok(job !== undefined && "hash" in job.against);
  assert.match(job.against.hash, /^\$2a\$07\$[./A-Za-z0-9]{53}$/);
});

test("many passwords at once are all compared in threads, and each gets its own result", async (t) => {
  const passwords = new BcryptPasswords(4);
  const hash = await passwords.hash("x");
  const posted = t.mock.method(Worker.prototype, "postMessage");
  const expected = Array.from({ length: 20 }, (_, n) => n % 2 === 0);
  const results = expected.map((isRight) => passwords.matches(isRight ? "x" : "y", hash));
  assert.deepEqual(await Promise.all(results), expected);
  assert.equal(posted.mock.callCount(), expected.length);
});

test("malformed and very costly hashes match nothing, and do not affect the passwords queued after them", async () => {
  const passwords = new BcryptPasswords(4);
  const hash = await passwords.hash("x");
  const rest = hash.slice(7);
  const bad = ["?".repeat(60), `$2a$99$${rest}`, `$2a$00$${rest}`, `$2z$04$${rest}`, `$2a$31$${rest}`];
  const results = await Promise.all([...bad, hash].map((one) => passwords.matches("x", one)));
  assert.deepEqual(results, [...bad.map(() => false), true]);
});

test("only the first 72 bytes of a password count, however long it is", async () => {
  const passwords = new BcryptPasswords(4);
  const start = `${"a".repeat(71)}\u{1f511}`;
  const hash = await passwords.hash(start + "\u20ac".repeat(10_000_000));
  assert.ok(await passwords.matches(start, hash));
  assert.ok(!(await passwords.matches("a".repeat(71), hash)));
});

test("a job that crashes its thread fails alone", async () => {
  const hash = await new BcryptPasswords(4).hash("x");
  // The library throws at a non-numeric cost.
  const passwords = new BcryptPasswords("4" as unknown as number);
  const crashing = Array.from({ length: 4 }, () => assert.rejects(passwords.hash("x"), /thread crashed/));
  const behind = Array.from({ length: 4 }, () => passwords.matches("x", hash));
  assert.deepEqual(await Promise.all(behind), [true, true, true, true]);
  await Promise.all(crashing);
});
