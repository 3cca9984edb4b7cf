import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { test } from "node:test";
import { TestCa } from "../tls/testing/test-ca.ts";
import { parseIdentity, readCertificates, readKey, readPublicKey } from "./certificates.ts";

const file = { setting: "--cert-file", path: "a.crt" };

test("certificates are found in files of every usual form", async (t) => {
  const ca = await TestCa.create(t);
  const { certificate } = await ca.issue("server");
  const [leaf, root] = [certificate.toString(), ca.certificate.toString()];
  const wanted = [certificate.fingerprint256, ca.certificate.fingerprint256];
  const kept: Record<string, Buffer> = {
    plain: Buffer.from(leaf + root),
    "with CRLF": Buffer.from((leaf + root).replaceAll("\n", "\r\n")),
    "after a byte-order mark": Buffer.from(`\ufeff${leaf}${root}`),
    "in UTF-16": Buffer.from(`\ufeff${leaf}${root}`, "utf16le"),
    "between comments": Buffer.from(`# mine\nsubject=CN = é\n${leaf}\n\n# root:\n${root} end`),
    "in one line": Buffer.from((leaf + root).replace(/([^-])\n(?!-)/g, "$1")),
    twice: Buffer.from(leaf + root + leaf + root),
    "without a last newline": Buffer.from((leaf + root).trimEnd()),
  };
  for (const [how, bytes] of Object.entries(kept)) {
    const found = readCertificates(file, bytes).map(({ fingerprint256 }) => fingerprint256);
    assert.deepEqual(found, wanted, how);
  }
  assert.equal(readCertificates(file, certificate.raw)[0]?.fingerprint256, wanted[0]);
});

test("keys of every kind are read", () => {
  const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
  const ec = generateKeyPairSync("ec", { namedCurve: "P-384" }).privateKey;
  const ed = generateKeyPairSync("ed25519").privateKey;
  const forms = [
    [rsa, "pkcs1"],
    [rsa, "pkcs8"],
    [ec, "sec1"],
    [ec, "pkcs8"],
    [ed, "pkcs8"],
  ] as const;
  for (const [key, type] of forms) {
    for (const format of ["pem", "der"] as const) {
      const bytes = Buffer.from(key.export({ type, format } as { type: "pkcs8"; format: "pem" }));
      assert.ok(readKey(file, bytes).equals(key), `${key.asymmetricKeyType} ${type} ${format}`);
    }
  }
  // `openssl ecparam -genkey` writes the curve before the key.
  const parameters = "-----BEGIN EC PARAMETERS-----\nBgUrgQQAIg==\n-----END EC PARAMETERS-----\n";
  const withParameters = Buffer.from(parameters + ec.export({ type: "sec1", format: "pem" }));
  assert.equal(readKey(file, withParameters).asymmetricKeyType, "ec");
});

test("a public key is read from its own block, a certificate or a private key", async (t) => {
  const rsa = generateKeyPairSync("rsa", { modulusLength: 1024 });
  const { certificate } = await TestCa.create(t);
  const retired = certificate.publicKey
    .export({ type: "spki", format: "pem" })
    .toString()
    .replace(/^(?=.)/gm, "# ");
  const read = (text: string | Buffer) => readPublicKey(file, Buffer.from(retired + text));
  assert.ok(read(rsa.publicKey.export({ type: "spki", format: "pem" })).equals(rsa.publicKey));
  assert.ok(read(rsa.publicKey.export({ type: "pkcs1", format: "pem" })).equals(rsa.publicKey));
  assert.ok(read(rsa.privateKey.export({ type: "pkcs8", format: "pem" })).equals(rsa.publicKey));
  assert.ok(read(certificate.toString()).equals(certificate.publicKey));
  assert.throws(() => read(""), /no public key found: the PEM block is commented out/);
});

test("an unusable file is reported with its name and the reason", async (t) => {
  const ca = await TestCa.create(t);
  const { certificate, privateKey } = await ca.issue("server");
  const other = await ca.issue("other");
  const cert = certificate.toString();
  const key = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  const secret = { cipher: "aes-256-cbc", passphrase: "x" };
  const modern = privateKey.export({ type: "pkcs8", format: "pem", ...secret }).toString();
  const old = privateKey.export({ type: "sec1", format: "pem", ...secret }).toString();
  const refused: [typeof readCertificates | typeof readKey, string, RegExp][] = [
    [readCertificates, "", /^Cannot use a\.crt \(--cert-file\): no certificate found: the file is empty$/],
    [readCertificates, "hello", /no certificate found: the file is not in PEM format$/],
    [readCertificates, key, /no certificate found: the file contains PRIVATE KEY$/],
    [readCertificates, cert.slice(0, 200), /no certificate found: the PEM block is truncated \(line 1\)$/],
    [readCertificates, `\n${cert.replace(/^/gm, "# ")}`, /: the PEM block is commented out \(line 2\)$/],
    [
      readCertificates,
      cert.replace(/^/gm, "  "),
      /: the PEM block does not start with a BEGIN marker alone on its line \(line 1\)$/,
    ],
    [readCertificates, cert.replace("\n", "\n#"), /: the PEM block is not valid base64 \(line 1\)$/],
    [readCertificates, "0 certificates", /the file is not in PEM format$/],
    [readCertificates, cert + cert.replace(/\n.{20}/, "\n"), /certificate 2 of 2 is corrupt or truncated$/],
    [readKey, cert, /no private key found: the file contains CERTIFICATE$/],
    [readKey, modern, /the key is encrypted: remove its passphrase \(openssl pkey/],
    [readKey, old, /the key is encrypted/],
    [readKey, key.replace(/\n.{20}/, "\n"), /the private key is corrupt or of an unknown type$/],
  ];
  for (const [read, text, message] of refused) {
    assert.throws(() => read(file, Buffer.from(text)), { name: "TlsFileError", message });
  }
  const keyFile = { setting: "--key-file", path: "a.key" };
  const otherKey = other.privateKey.export({ type: "pkcs8", format: "pem" });
  assert.throws(
    () => parseIdentity({ file, bytes: Buffer.from(cert) }, { file: keyFile, bytes: Buffer.from(otherKey) }),
    /^TlsFileError: Cannot use a\.key \(--key-file\): the key does not match the certificate in a\.crt \(--cert-file\)$/,
  );
  const behind = Buffer.from(ca.certificate + cert);
  const found = parseIdentity({ file, bytes: behind }, { file: keyFile, bytes: Buffer.from(key) });
  assert.deepEqual(
    found.chain.map(({ subject }) => subject),
    ["CN=server", "CN=test CA"],
  );
});
