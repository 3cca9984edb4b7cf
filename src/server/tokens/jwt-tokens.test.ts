import assert from "node:assert/strict";
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { JwtKeys, signMethodNames } from "./jwt.ts";
import { JwtTokens } from "./jwt-tokens.ts";

const nothing = (): void => undefined;
const who = { user: "ann", revision: 7 };

interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

function makePair(method: string): KeyPair {
  const curves: Record<string, string> = { ES256: "P-256", ES384: "P-384", ES512: "P-521" };
  const namedCurve = curves[method];
  if (namedCurve !== undefined) {
    return generateKeyPairSync("ec", { namedCurve });
  }
  return method === "EdDSA" ? generateKeyPairSync("ed25519") : generateKeyPairSync("rsa", { modulusLength: 2048 });
}

/** Files in the test's own directory. */
function start(t: TestContext) {
  const dir = mkdtempSync(join(tmpdir(), "jwt-"));
  t.after(() => rmSync(dir, { recursive: true }));
  const clock = new ManualClock();
  const errors: string[] = [];
  const error = (message: string): void => void errors.push(message);
  const logger = { debug: nothing, info: nothing, warn: nothing, error };
  const paths = { pub: join(dir, "key.pub"), priv: join(dir, "key") };
  const write = ({ publicKey, privateKey }: KeyPair): void => {
    writeFileSync(paths.pub, publicKey.export({ type: "spki", format: "pem" }));
    writeFileSync(paths.priv, privateKey.export({ type: "pkcs8", format: "pem" }));
  };
  const open = async (options: string): Promise<JwtTokens> => {
    const tokens = await JwtTokens.open(`jwt,${options}`, { clock, logger });
    t.after(() => tokens.stop());
    return tokens;
  };
  /** Advances the clock until the files have been checked often enough. */
  const until = async (isSo: () => boolean): Promise<void> => {
    while (!isSo()) await clock.advance(1_000);
  };
  return { clock, errors, ...paths, write, open, until };
}

for (const method of signMethodNames) {
  test(`a token signed by ${method} identifies its user until it expires`, async (t) => {
    const { clock, pub, priv, write, open } = start(t);
    if (method.startsWith("HS")) writeFileSync(priv, "secret");
    else write(makePair(method));
    const both = method.startsWith("HS") ? "" : `pub-key=${pub},`;
    const tokens = await open(`sign-method=${method},${both}priv-key=${priv},ttl=10s`);
    const token = tokens.sign(who);
    assert.deepEqual(tokens.verify(token), who);
    const [head, body, signature] = token.split(".");
    const claims = { ...who, username: "root", revision: 7, exp: 1e12 };
    const forged = Buffer.from(JSON.stringify(claims)).toString("base64url");
    const none = Buffer.from('{"alg":"none"}').toString("base64url");
    assert.equal(tokens.verify(`${head}.${forged}.${signature}`), undefined);
    assert.equal(tokens.verify(`${none}.${body}.`), undefined);
    assert.equal(tokens.verify(`${head}.${body}`), undefined);
    await clock.advance(11_000);
    assert.equal(tokens.verify(token), undefined);
  });
}

test("with only a public key, tokens can be verified but not created", async (t) => {
  const { pub, priv, write, open } = start(t);
  write(makePair("ES256"));
  const maker = await open(`sign-method=ES256,priv-key=${priv}`);
  const reader = await open(`sign-method=ES256,pub-key=${pub}`);
  assert.deepEqual(reader.verify(maker.sign(who)), who);
  assert.throws(() => reader.sign(who), { kind: "AuthVerifyOnly" });
});

test("keys that are missing, of the wrong kind or do not match are rejected with the reason", async (t) => {
  const { pub, priv, write, open } = start(t);
  const causeOf = (text: RegExp) => (error: Error) => text.test(String(error.cause));
  await assert.rejects(open("sign-method=RS256"), causeOf(/missing key data/));
  await assert.rejects(open(`sign-method=RS256,priv-key=${priv}`), causeOf(/no such file/));
  write(makePair("ES256"));
  await assert.rejects(open(`sign-method=XS256,priv-key=${priv}`), causeOf(/expected one of RS256/));
  await assert.rejects(open(`sign-method=RS256,priv-key=${priv}`), causeOf(/type ec prime256v1/));
  await assert.rejects(open(`sign-method=ES384,priv-key=${priv}`), causeOf(/with ES384/));
  const { publicKey } = makePair("ES256");
  writeFileSync(pub, publicKey.export({ type: "spki", format: "pem" }));
  const mixed = open(`sign-method=ES256,pub-key=${pub},priv-key=${priv}`);
  await assert.rejects(mixed, causeOf(/don't match/));
  await assert.rejects(open(`sign-method=ES256,priv-key=${priv},ttl=x`), causeOf(/ttl: /));
});

test("changed keys are read again, and the old ones stay in use while the new ones are invalid", async (t) => {
  const { errors, priv, write, open, until } = start(t);
  write(makePair("ES256"));
  const tokens = await open(`sign-method=ES256,priv-key=${priv},ttl=9999h`);
  const old = tokens.sign(who);
  writeFileSync(priv, "half a k");
  await until(() => errors.length > 0);
  assert.deepEqual(tokens.verify(old), who);
  write(makePair("ES256"));
  await until(() => tokens.verify(old) === undefined);
  assert.deepEqual(tokens.verify(tokens.sign(who)), who);
});

test("a signature with characters that are not base64url is rejected", () => {
  const keys = new JwtKeys("HS256", { publicKey: undefined, privateKey: Buffer.from("secret") });
  const token = keys.sign(who);
  assert.deepEqual(keys.verify(token), who);
  for (const suffix of ["=", "!", " ", "\xe4"]) assert.equal(keys.verify(token + suffix), undefined);
});
