// Common kinds of certificates and keys, with the appliance and with upstream etcd.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createPublicKey } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { issueCertificate } from "../../../src/platform/tls/index.ts";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { openReloader, openTlsPort, readGreeting } from "../../../src/platform/tls/testing/tls-port.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { nextOutput } from "../../support/child-process.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { isServed } from "./is-served.ts";
import { type MadeFiles, OpensslCa, openssl, type Profile } from "./openssl-ca.ts";

const names = "subjectAltName=DNS:localhost,IP:127.0.0.1";
const members = `${names},IP:${loopbackHost}`;
const clientOnly = ["extendedKeyUsage=clientAuth"];

/** By the tools that write them, and by what is missing. */
const clients: Readonly<Record<string, Profile>> = {
  "kubeadm: client only": { extensions: ["keyUsage=critical,digitalSignature", ...clientOnly] },
  "cfssl: both usages, ECDSA": {
    keyKind: "ecdsa",
    extensions: ["extendedKeyUsage=serverAuth,clientAuth", "basicConstraints=critical,CA:false"],
  },
  "Vault: Ed25519, SANs": { keyKind: "ed25519", extensions: [names] },
  "no common name": { subject: ["O=ops"], extensions: [...clientOnly, "subjectAltName=DNS:a"] },
  "no name at all": { subject: [], extensions: ["subjectAltName=critical,DNS:a"] },
  "no extensions": {},
  "an address only": { subject: [], extensions: ["subjectAltName=critical,IP:10.0.0.1"] },
  "a server's": { extensions: ["extendedKeyUsage=serverAuth", names] },
  "a CA's": { extensions: ["basicConstraints=critical,CA:true"] },
  "several common names": { subject: ["0.CN=a", "1.CN=b"], extensions: clientOnly },
  "any usage": { extensions: ["extendedKeyUsage=anyExtendedKeyUsage"] },
};

test("client certificates of all kinds are accepted or rejected as by upstream etcd", async (t) => {
  if (requireUpstream(t, "openssl") === undefined) return;
  if (requireUpstream(t, "etcd") === undefined) return;
  const testCa = await OpensslCa.create(t);
  const extensions = ["extendedKeyUsage=serverAuth,clientAuth", members];
  const tls = { caFile: testCa.caFile, ...(await testCa.issue("member", { extensions })) };
  const below = await testCa.intermediate("below");
  const shown = Object.entries(clients).map(async ([name, profile]) => {
    const files = await testCa.issue(name.replace(/\W+/g, "-"), profile);
    return [name, files] as const;
  });
  const lower = await below.issue("lower", { extensions: clientOnly });
  const chain = join(testCa.directory, "chain.crt");
  await writeFile(chain, (await readFile(lower.cert, "utf8")) + (await readFile(below.caFile)));
  const all: (readonly [string, MadeFiles])[] = [
    ...(await Promise.all(shown)),
    ["from an intermediate CA, with the chain", { cert: chain, key: lower.key }],
    ["from an intermediate CA, without the chain", lower],
    ["from another CA", await (await OpensslCa.create(t, "other")).issue("x")],
  ];
  const outcomes = async (kind: "appliance" | "upstream") =>
    Cluster.with({ members: [{ kind, tls }] }, async ({ members: [member] }) => {
      const [host, port] = member!.endpoint.split(":");
      const found: Record<string, boolean> = {};
      const ca = await readFile(testCa.caFile);
      for (const [name, files] of all) {
        const own = { ca, cert: await readFile(files.cert), key: await readFile(files.key) };
        found[name] = await isServed({ host: host!, port: Number(port), ...own });
      }
      return found;
    });
  const [appliance, upstream] = await Promise.all([outcomes("appliance"), outcomes("upstream")]);
  assert.deepEqual(appliance, upstream);
  assert.equal(upstream["kubeadm: client only"], true);
  assert.equal(upstream["a server's"], false);
});

test("an expired CA next to its successor is harmless, and a client may send a TLS key update", async (t) => {
  if (requireUpstream(t, "openssl") === undefined) return;
  const ca = await TestCa.create(t);
  const { subject, privateKey } = ca.issuer;
  const [from, to] = [new Date(Date.now() - 7_200_000), new Date(Date.now() - 3_600_000)];
  const publicKey = createPublicKey(privateKey);
  const expired = await issueCertificate({ from, to, subject, publicKey, isCa: true }, ca.issuer);
  const caFile = join(ca.directory, "bundle.pem");
  await writeFile(caFile, `${expired}# its successor, twice\n${ca.certificate}${ca.certificate}`);
  const hosts = [loopbackHost, "localhost"];
  const tls = { caFile, ...(await ca.issue("member", { hosts })) };
  await Cluster.with({ members: [{ kind: "appliance", tls }] }, async ({ members: [member] }) => {
    const files = ["-cert", tls.cert, "-key", tls.key, "-CAfile", ca.caFile];
    const client = spawn("openssl", ["s_client", "-connect", member!.endpoint, ...files]);
    t.after(() => client.kill());
    const send = (): void => {
      client.stdin.write("GET /version HTTP/1.1\r\nHost: a\r\n\r\n");
    };
    const isAnswered = async (): Promise<void> => {
      for (let text = ""; !text.includes('"etcdserver"');) {
        const chunk = await nextOutput(client.stdout);
        text += chunk;
      }
    };
    send();
    await isAnswered();
    // A line with K sends a KeyUpdate and requests one from the server.
    client.stderr.on("data", (chunk) => {
      if (String(chunk).includes("KEYUPDATE")) send();
    });
    client.stdin.write("K\n");
    await isAnswered();
  });
});

test("files with certificates and keys of all forms are read", async (t) => {
  if (requireUpstream(t, "openssl") === undefined) return;
  const testCa = await OpensslCa.create(t);
  const { directory } = testCa;
  const ca = await readFile(testCa.caFile);
  const file = async (name: string, content: string | Buffer) => {
    await writeFile(join(directory, name), content);
    return join(directory, name);
  };
  const [rsa, ecdsa, ed25519] = await Promise.all(
    (["rsa", "ecdsa", "ed25519"] as const).map((keyKind) => testCa.issue(keyKind, { keyKind, extensions: [names] })),
  );
  const pem = await readFile(rsa!.cert, "utf8");
  const crlf = (text: string) => text.replaceAll("\n", "\r\n");
  const rsaKey = await readFile(rsa!.key, "utf8");
  const pkcs1 = await openssl("rsa", "-in", rsa!.key, "-traditional");
  const sec1 = await openssl("ec", "-in", ecdsa!.key);
  const withParameters = `${await openssl("ecparam", "-name", "prime256v1")}${sec1}`;
  const described = await openssl("x509", "-in", rsa!.cert, "-text");
  const forms: Readonly<Record<string, MadeFiles>> = {
    RSA: rsa!,
    ECDSA: ecdsa!,
    Ed25519: ed25519!,
    "PKCS#1": { cert: rsa!.cert, key: await file("pkcs1.key", pkcs1) },
    "SEC1 after its parameters": { cert: ecdsa!.cert, key: await file("sec1.key", withParameters) },
    "CRLF and a byte-order mark": {
      cert: await file("crlf.crt", `\ufeff${crlf(pem)}`),
      key: await file("crlf.key", `\ufeff${crlf(rsaKey)}`),
    },
    "text around it, and the CA before it": {
      cert: await file("text.crt", `Bag Attributes\n    friendlyName: x\n${ca}# mine\n${described}`),
      key: rsa!.key,
    },
    "certificate and key in one file": { cert: await file("both.pem", rsaKey + pem), key: join(directory, "both.pem") },
  };
  for (const [name, files] of Object.entries(forms)) {
    const reloader = await openReloader(t, { ...files, caBundle: testCa.caFile });
    const { port } = await openTlsPort(t, reloader);
    assert.equal(await readGreeting(port, { ca }), "hello", name);
  }
});
