import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import { test } from "node:test";
import bcrypt from "bcrypt";
import bcryptjs from "bcryptjs";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { BcryptPasswords, countHashThreads } from "./passwords.ts";

/** Made by golang.org/x/crypto/bcrypt, which upstream etcd uses. It also accepts each with the other versions. */
const upstreamHashes = [
  ["", "$2a$04$12bXG8eTKrftYXGn.PayoufdiJFCwF9NyEFQ8KkAEy93BJ2BHEilS"],
  ["\0", "$2a$05$rpMClTxsR22N/5lG0.a1RezUqUq.x5i1btd4SQFhmAX52uxas4pb."],
  ["a\0b", "$2a$06$pLpzXc3KpEMNW7/z0ABBq.44RXrePvuF1d/pCqHFhqmPb1xE4Jaa6"],
  ["sécret\u{1f511}", "$2a$04$vz5B8uuAnsu8oxM2cg5bA.jmNDKFQXD.MlwTsRJZT3HRSgl46QtWS"],
  ["\ufffd", "$2a$05$FjSA.4xTInHy6CCzGQe07utzwRYxkrSNk8Tyq1I4OTh1siAUY4XFa"],
  ["a".repeat(71), "$2a$06$cI5zyJJYpWOGumFXrgI72.N52qtPfyRwVd5rbYOK7H3UZtJmKPWt6"],
  ["a".repeat(72), "$2a$04$edj25/Z/JyLWWoXXVT.cZ.m07lY1RUVrBTdipBqudZtsSk/qwJDcW"],
  ["€".repeat(24), "$2a$05$x2pSeMqK7zsrrJqvqhGJguNH7Dw77b9U6DlicaWHu8zhugCddLPF2"],
] as const;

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

test("upstream's hashes of unusual passwords match those and no other, with every version", async () => {
  const passwords = new BcryptPasswords(4);
  for (const [password, hash] of upstreamHashes) {
    for (const version of ["$2$", "$2a$", "$2b$", "$2y$"]) {
      assert.ok(await passwords.matches(password, version + hash.slice(4)), `${version} ${hash}`);
    }
    assert.ok(!(await passwords.matches(`x${password}`, hash)), hash);
  }
  assert.ok(!(await passwords.matches("a\0c", upstreamHashes[2][1])), "a NUL does not end a password");
});

test("hashes are exchangeable with those of bcryptjs, which earlier releases have stored", async () => {
  const passwords = new BcryptPasswords(4);
  // As release 1.0 decoded them, with U+FFFD for what is not UTF-8.
  const decoded = fc.uint8Array({ maxLength: 300, size: "max" }).map((bytes) => Buffer.from(bytes).toString());
  const text = fc.string({ unit: "binary", maxLength: 30, size: "max" });
  const agrees = fc.property(fc.oneof(decoded, text), async (password) => {
    assert.ok(bcryptjs.compareSync(password, await passwords.hash(password)));
    assert.ok(await passwords.matches(password, bcryptjs.hashSync(password, 4)));
  });
  await fc.assert(agrees, { numRuns: 40 });
});

test("unknown users and users without a password never match", async () => {
  const passwords = new BcryptPasswords(4);
  assert.equal(await passwords.matches("", undefined), false);
  assert.equal(await passwords.matches("", ""), false);
});

test("an unknown user costs a hash of the configured cost", async (t) => {
  const hashed = t.mock.method(bcrypt, "hash");
  assert.equal(await new BcryptPasswords(7).matches("y", undefined), false);
  assert.equal(hashed.mock.callCount(), 1);
  assert.match(String(hashed.mock.calls[0]!.arguments[1]), /^\$2a\$07\$[./A-Za-z0-9]{22}$/);
});

test("many passwords at once take few threads, and each gets its own result", async (t) => {
  const passwords = new BcryptPasswords(4);
  const hash = await passwords.hash("x");
  const hashed = t.mock.method(bcrypt, "hash");
  const expected = Array.from({ length: 200 }, (_, n) => n % 2 === 0);
  const results = expected.map((isRight) => passwords.matches(isRight ? "x" : "y", hash));
  assert.ok(hashed.mock.callCount() <= Math.max(1, availableParallelism() - 1));
  assert.deepEqual(await Promise.all(results), expected);
  assert.equal(hashed.mock.callCount(), expected.length);
});

test("hashes leave a CPU and half of the thread pool to the member", () => {
  assert.equal(countHashThreads({ cpus: 1, poolThreads: 8 }), 1);
  assert.equal(countHashThreads({ cpus: 4, poolThreads: 8 }), 3);
  assert.equal(countHashThreads({ cpus: 64, poolThreads: 8 }), 4);
  assert.equal(countHashThreads({ cpus: 64, poolThreads: 3 }), 1);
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

test("a hash that fails does not affect the passwords queued after it", async (t) => {
  const passwords = new BcryptPasswords(4);
  const hash = await passwords.hash("x");
  t.mock.method(bcrypt, "hash", () => Promise.reject(new Error("failed")), { times: 4 });
  const failing = Array.from({ length: 4 }, () => assert.rejects(passwords.hash("x"), /failed/));
  const behind = Array.from({ length: 4 }, () => passwords.matches("x", hash));
  assert.deepEqual(await Promise.all(behind), [true, true, true, true]);
  await Promise.all(failing);
});
