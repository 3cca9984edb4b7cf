// The keys, names and extensions from which chains are generated: usual ones, and those on which verifiers disagree.
import { createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";
import { encodeDer } from "../../../src/platform/x509/index.ts";
import {
  commonName,
  extension,
  generalName,
  hex,
  integer,
  oid,
  sequence,
  text,
} from "../../../src/platform/x509/testing/write-certificate.ts";

export interface TestKey {
  readonly privateKey: KeyObject;
  readonly publicKeyInfo: Buffer;
}

const exportKey = (key: KeyObject) => key.export({ type: "spki", format: "der" });

function newKey(type: string, options: object = {}): TestKey {
  const { publicKey, privateKey } = generateKeyPairSync(type as "ed25519", options);
  return { privateKey, publicKeyInfo: exportKey(publicKey) };
}

export function createKeys() {
  const ec = (namedCurve: string, more = {}) => newKey("ec", { namedCurve, ...more });
  const rsa = (modulusLength: number, publicExponent = 65_537) => newKey("rsa", { modulusLength, publicExponent });
  const ofModulus = (bytes: number, fill = 0xff) => {
    const key = { kty: "RSA", e: "AQAB", n: Buffer.alloc(bytes, fill).toString("base64url") };
    return { ...ec("P-256"), publicKeyInfo: exportKey(createPublicKey({ format: "jwk", key })) };
  };
  return {
    usual: [...Array.from({ length: 12 }, () => ec("P-256")), newKey("ed25519"), newKey("ed25519"), rsa(2048)],
    unusual: [
      ...["P-224", "P-384", "P-521", "secp256k1"].map((curve) => ec(curve)),
      ec("P-256", { paramEncoding: "explicit" }),
      ...[rsa(1016), rsa(1024), rsa(1536, 3), rsa(2048)],
      newKey("ed448"),
      ...[ofModulus(1024), ofModulus(1025), ofModulus(256, 0xfe)],
    ],
  };
}

/** The same text in other encodings and cases, and strings that are invalid for their type. */
export const unusualNames = [
  ...[0x13, 0x14, 0x16, 0x1a].map((tag) => commonName("ca", tag)),
  commonName("CA"),
  commonName(" ca"),
  commonName("\0c\0a", 0x1e),
  commonName("\0\0\0c", 0x1c),
  commonName("*.a&b", 0x13),
  commonName("a_b", 0x13),
  commonName("caf\xe9", 0x14),
  commonName("caf\xe9", 0x16),
  commonName("12 3", 0x12),
  sequence(),
];

export const nowMs = Date.UTC(2030, 5, 15, 12);

export const unusualValidities: readonly (readonly [string, string])[] = [
  ["200101000000Z", "300615115959Z"],
  ["200101000000Z", "300615120000Z"],
  ["300615120000Z", "491231235959Z"],
  ["300615120001Z", "491231235959Z"],
  ["500101000000Z", "99991231235959Z"],
  ["200101000000Z", "500101000000Z"],
  ["2001010000Z", "4001010000Z"],
  ["300615125959+0100", "300615110000-0100"],
  ["200101000000Z", "300615125959+0100"],
  ["200101000000+0000", "400101000000Z"],
  ["200230000000Z", "400101000000Z"],
  ["200101240000Z", "400101000000Z"],
  ["200101000000Z", "20400101000000.5Z"],
];

export const usualHosts = [
  ["DNS:m1.a.test", "m1.a.test"],
  ["DNS:*.a.test", "m2.a.test"],
  ["IP:10.0.0.1", "10.0.0.1"],
  ["IP:fd00::1", "fd00::1"],
] as const;

export const otherHosts = [
  ...["M1.A.test", "m1.a.test.", "a.test", "x.m1.a.test", "*.a.test", "b.test", "localhost", "_m.a.test", "-m.a.test"],
  ...["10.0.0.2", "::ffff:10.0.0.1", "[fd00::1]", "fd00:0:0:0:0:0:0:1", "fd00::1%lo", "010.0.0.1", "a:b", "leaf"],
];

export const otherSans = [
  ...["M1.A.TEST", "m1.a.test.", "a.test", "*.test", "*", "m*.a.test", "*.*.test", "*.b.test", "x.b.test", "xa.test"]
    .concat(["", ".a.test", "a..test", "a b.test", "a:b", "10.0.0.1", "localhost", "m1.a.test\0", "\xe9.test"])
    .map((name) => `DNS:${name}`),
  ...["10.1.0.1", "192.168.0.1", "::ffff:10.0.0.1", "fe80::1", "0a0000"].map((address) => `IP:${address}`),
  ...[
    "u@a.test",
    "U@A.test",
    "u@x.a.test",
    "u@b.test",
    '"u"@a.test',
    "u..v@a.test",
    "u\\@v@a.test",
    "u",
    "u@",
    "u@a.test.",
  ].map((email) => `EMAIL:${email}`),
  ...[
    "spiffe://a.test/x",
    "https://u:p@X.A.test:1/?%",
    "spiffe://b.test",
    "urn:uuid:1",
    "https://10.0.0.1/",
    "path",
    "",
  ]
    .concat([
      "https://[fd00::1]:1",
      "https://a.test./",
      "https://a.test:x",
      "https://a.test/%zz",
      "a b://c",
      ":x",
      "x:%",
    ])
    .concat([
      "https://a b/",
      "https://a.test/#%",
      "https://u^@a.test",
      "//a.test",
      "file:///x",
      "https://a.test.:1",
      "x:\n",
    ])
    .map((uri) => `URI:${uri}`),
  "DIR:other",
];

export const usualConstraints = [
  ...["a.test", ".a.test", "A.TEST", "m1.a.test", "test", "b.test", ""].map((name) => `DNS:${name}`),
  ...[
    "10.0.0.0/255.0.0.0",
    "10.0.0.0/255.255.255.254",
    "192.168.0.0/255.255.0.0",
    "0.0.0.0/0.0.0.0",
    "fd00::/ffff::",
    "::/::",
  ].map((network) => `IP:${network}`),
  ...["u@a.test", "a.test", ".a.test"].map((email) => `EMAIL:${email}`),
  ...["a.test", ".a.test", "b.test"].map((domain) => `URI:${domain}`),
];

export const unusualConstraints = [
  ...["DNS:a.test.", "DNS:.", "DNS:..a.test", "DNS:*.a.test", "EMAIL:@a.test", "EMAIL:", "URI:10.0.0.1", "DIR:ca"],
  ...["IP:10.0.0.0/255.0.255.0", "IP:10.0.0.1"],
];

/** Beside other networks, these can hide an exclusion from Go, which the verifier does not imitate. */
export const irregularNetworks = [
  "IP:::ffff:10.0.0.0/ffff:ffff:ffff:ffff:ffff:ffff:ff00:0",
  "IP:10.0.0.9/255.0.0.0",
  "IP:9.0.0.0/255.0.0.0",
  "IP:::/::",
];

/** serverAuth, clientAuth, any usage, codeSigning, and Netscape's server-gated cryptography. */
export const usages = [
  "1.3.6.1.5.5.7.3.1",
  "1.3.6.1.5.5.7.3.2",
  "2.5.29.37.0",
  "1.3.6.1.5.5.7.3.3",
  "2.16.840.1.113730.4.1",
];

export const policies = ["1.2.3.1", "1.2.3.2", "1.2.3.3", "2.5.29.32.0"];

const uri = generalName("URI:http://a.test/crl");
const infoAccess = sequence(sequence(oid("1.3.6.1.5.5.7.48.1"), uri));

export const unusualExtensions = [
  // nsCertType: server.
  extension("2.16.840.1.113730.1.1", hex("03020640")),
  extension("2.16.840.1.113730.1.1", hex("03020640"), true),
  extension("1.2.3.4", hex("0500")),
  extension("1.2.3.4", hex("0500"), true),
  extension("2.25.4294967296", hex("0500")),
  extension("2.5.29.31", sequence(sequence(encodeDer(0xa0, encodeDer(0xa0, uri)))), true),
  extension("2.5.29.31", sequence(sequence(encodeDer(0xa0, encodeDer(0xa1, uri))))),
  extension("1.3.6.1.5.5.7.1.1", infoAccess),
  extension("1.3.6.1.5.5.7.1.1", infoAccess, true),
  extension("2.5.29.14", text(0x04, "x"), true),
  extension("2.5.29.35", sequence(), true),
  extension("2.5.29.35", sequence(encodeDer(0xa1, generalName("DIR:other")), integer(9, 0x82))),
  extension("2.5.29.37", sequence()),
  extension("2.5.29.30", sequence()),
  extension("2.5.29.32", sequence(sequence(oid("2.25.4294967296")))),
  extension("2.5.29.36", sequence(integer(-1, 0x80))),
];
