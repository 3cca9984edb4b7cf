// The reasons in messages. test/conformance/x509 compares the verdicts with Go's.
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { test } from "node:test";
import { CertificateError } from "./certificate-error.ts";
import { encodeDer } from "./der.ts";
import { issuerChecksMax } from "./limits.ts";
import { createCa, createEntity, type EntityOptions, type TestEntity } from "./testing/test-entity.ts";
import {
  basicConstraints,
  extension,
  generalName,
  hex,
  integer,
  keyUsage,
  oid,
  sans,
  sequence,
} from "./testing/write-certificate.ts";
import { TrustStore } from "./trust-store.ts";
import { verifyPeer } from "./verify-peer.ts";

function findError(sent: readonly TestEntity[], trusted: readonly TestEntity[], host = "m1.test") {
  const certificates = (entities: readonly TestEntity[]) => entities.map(({ x509 }) => x509);
  const trust = TrustStore.of(certificates(trusted), "ca.pem");
  try {
    verifyPeer(certificates(sent), { trust, usage: "serverAuth", host, nowMs: Date.UTC(2030, 0) });
    return undefined;
  } catch (error) {
    assert.ok(error instanceof CertificateError);
    return error;
  }
}

const m1 = sans(["DNS:m1.test"]);
const leafOf = (issuer: TestEntity, options: EntityOptions = {}) =>
  createEntity("m1", { issuer, extensions: [m1], ...options });
const expired = ["200101000000Z", "210101000000Z"] as const;

test("a faulty CA is named with its fault, and with its file or as sent by the remote side", () => {
  const isCa = basicConstraints(true);
  const onlyOthers = extension("2.5.29.30", sequence(encodeDer(0xa0, sequence(generalName("DNS:other.test")))));
  const faults: readonly [EntityOptions, string][] = [
    [
      { extensions: [isCa], validity: expired },
      "expired on 2021-01-01T00:00:00.000Z; the system time is 2030-01-01T00:00:00.000Z",
    ],
    [{ extensions: [m1] }, "lacks CA:TRUE in its basic constraints"],
    [{ extensions: [isCa, keyUsage(0x80)] }, "lacks keyCertSign in its key usage"],
    [
      { extensions: [isCa, extension("2.5.29.37", sequence(oid("1.3.6.1.5.5.7.3.2")))] },
      "lacks serverAuth in its extended key usage",
    ],
    [{ extensions: [isCa, onlyOthers] }, 'has name constraints that do not allow "m1.test"'],
    [
      { extensions: [isCa, extension("1.2.3", hex("0500"), true)] },
      "has a critical extension that is not supported: 1.2.3",
    ],
    [
      { extensions: [isCa], keys: generateKeyPairSync("rsa", { modulusLength: 768 }) },
      "has an RSA key of 768 bits; expected at least 1024",
    ],
  ];
  const root = createCa("root");
  for (const [options, fault] of faults) {
    const ca = createEntity("ca", { issuer: root, ...options });
    assert.equal(findError([leafOf(ca)], [ca])?.message, `the CA (CN=ca) in ca.pem ${fault}`);
    assert.equal(findError([leafOf(ca), ca], [root])?.message, `the CA (CN=ca) that the remote side sent ${fault}`);
  }
});

test("other rejections name their reason", () => {
  const root = createEntity("root", { extensions: [basicConstraints(true, 0)] });
  const middle = createCa("middle", { issuer: root });
  const negative = createCa("negative", { serial: -1 });
  const needsPolicy = extension("2.5.29.36", sequence(integer(0, 0x80)));
  const remote = "the remote certificate (CN=m1)";
  const cases: readonly [readonly TestEntity[], TestEntity, string][] = [
    [
      [leafOf(middle), middle],
      root,
      "the CA (CN=root) in ca.pem allows 0 intermediate CAs below it, and the chain has 1",
    ],
    [[leafOf(middle)], root, `${remote} was signed by CN=middle, which is not among the CAs in ca.pem`],
    [[leafOf(middle), middle], negative, `${remote} was signed by CN=root, which is not among the CAs in ca.pem`],
    [
      [leafOf(root), root],
      createCa("root"),
      `${remote} was not signed by the CA CN=root in ca.pem, but by another CA of that name`,
    ],
    [[leafOf(root, { hash: "sha1" })], root, `${remote} is signed with an insecure algorithm: ECDSA-SHA1`],
    [[leafOf(negative)], negative, "the CA (CN=negative) in ca.pem is malformed: negative serial number"],
    [
      [leafOf(root, { extensions: [m1, m1] })],
      root,
      `${remote} is malformed: the extension subjectAltName occurs twice`,
    ],
    [
      [leafOf(root, { keys: generateKeyPairSync("ed448") })],
      root,
      `${remote} has a key that is not RSA, ECDSA or Ed25519`,
    ],
    [[leafOf(root, { extensions: [m1, needsPolicy] })], root, `${remote} has no certificate policy that its CAs allow`],
  ];
  for (const [sent, trusted, message] of cases) assert.equal(findError(sent, [trusted])?.message, message);
});

test("an expired CA beside its renewed certificate does no harm, in either order", () => {
  const keys = generateKeyPairSync("ed25519");
  const cas = [createCa("ca", { keys, validity: expired }), createCa("ca", { keys })];
  for (const trusted of [cas, cas.toReversed()]) assert.equal(findError([leafOf(cas[0]!)], trusted), undefined);
});

test("unlike in Go, one excluded network does not hide another", () => {
  const networks = ["IP:::ffff:10.0.0.0/ffff:ffff:ffff:ffff:ffff:ffff:ff00:0", "IP:::/::"];
  const excluded = encodeDer(0xa1, ...networks.map((network) => sequence(generalName(network))));
  const ca = createCa("ca", { extensions: [extension("2.5.29.30", sequence(excluded))] });
  const leaf = leafOf(ca, { extensions: [sans(["IP:fd00::1"])] });
  assert.equal(findError([leaf], [ca], "fd00::1")?.problem, "name-constraint");
});

test("the search for issuers is limited", () => {
  const ca = createCa("ca");
  const namesakes = Array.from({ length: issuerChecksMax }, () => createCa("ca"));
  assert.equal(findError([leafOf(ca)], [...namesakes.slice(1), ca]), undefined);
  assert.equal(findError([leafOf(ca)], [...namesakes, ca])?.problem, "too-many-issuers");
});

test("for etcd's tools, messages begin with Go's", () => {
  const ca = createCa("ca");
  const forHost = (host: string, ...names: string[]) =>
    findError([leafOf(ca, { extensions: [sans(names)] })], [ca], host)?.goMessage;
  const names = ["DNS:a.test", "IP:10.0.0.1", "DNS:b.test", "IP:fd00::1"];
  assert.equal(forHost("c.test", ...names), "x509: certificate is valid for a.test, b.test, not c.test");
  assert.equal(forHost("10.0.0.2", ...names), "x509: certificate is valid for 10.0.0.1, fd00::1, not 10.0.0.2");
  assert.equal(forHost("m1"), "x509: certificate is not valid for any names, but wanted to match m1");
  assert.equal(
    forHost("10.0.0.2", "DNS:a.test"),
    "x509: cannot validate certificate for 10.0.0.2 because it doesn't contain any IP SANs",
  );
  assert.match(
    findError([leafOf(ca)], [])!.goMessage,
    /^x509: certificate signed by unknown authority: .* CN=ca, .* ca\.pem$/,
  );
});
