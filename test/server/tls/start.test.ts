import assert from "node:assert/strict";
import { copyFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { type IssuedFiles, TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { ClusterMember } from "../../support/cluster/member.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { openssl } from "./openssl-ca.ts";

test("unusable files prevent startup, and the last line says which and why", async (t) => {
  if (requireUpstream(t, "openssl") === undefined) return;
  const ca = await TestCa.create(t);
  const [good, other] = [await ca.issue("good"), await ca.issue("other")];
  const encrypted = join(ca.directory, "encrypted.key");
  const cipher = ["-aes256", "-passout", "pass:x"];
  await openssl("pkey", "-in", good.key, ...cipher, "-out", encrypted);
  const junk = join(ca.directory, "junk.crt");
  await writeFile(junk, "-----BEGIN CERTIFICATE-----\nhelloooo\n-----END CERTIFICATE-----\n");
  const cases: readonly (readonly [Pick<IssuedFiles, "cert" | "key">, RegExp])[] = [
    [{ cert: good.cert, key: encrypted }, /encrypted\.key \(--key-file\): the key is encrypted/],
    [{ cert: good.cert, key: other.key }, /other\.key \(--key-file\): the key does not match the/],
    [{ cert: junk, key: good.key }, /junk\.crt \(--cert-file\): the certificate is corrupt/],
    [{ cert: "none", key: good.key }, /none \(--cert-file\): no such file/],
  ];
  for (const [files, reason] of cases) {
    const member = await ClusterMember.create({
      kind: "appliance",
      name: "m1",
      tls: { caFile: good.cert, cert: good.cert, key: good.key },
      args: [`--cert-file=${files.cert}`, `--key-file=${files.key}`],
    });
    t.after(() => member.dispose());
    member.start([`--initial-cluster=${member.initialEntry}`]);
    assert.equal((await member.exited).code, 1);
    assert.match(member.log.trimEnd().split("\n").at(-1)!, reason);
  }
});

test("invalid certificates are logged at startup, and SIGHUP reloads the files", async (t) => {
  const ca = await TestCa.create(t);
  const [from, to] = [new Date(Date.now() - 7_200_000), new Date(Date.now() - 3_600_000)];
  const old = await ca.issue("old", { from, to, usages: ["clientAuth"] });
  const next = await ca.issue("next");
  const args = [`--cert-file=${old.cert}`, `--key-file=${old.key}`];
  const member = await ClusterMember.create({ kind: "appliance", name: "m1", args });
  t.after(() => member.dispose());
  const secure = `${member.clientUrl.replace("http:", "https:").replace(/\d+$/, "0")}`;
  member.start([`--initial-cluster=${member.initialEntry}`, `--listen-client-urls=${member.clientUrl},${secure}`]);
  await member.ready();
  assert.match(member.log, /the certificate \(CN=old\) has expired and will be rejected/);
  assert.match(member.log, /the certificate \(CN=old\) lacks serverAuth/);
  const metrics = await member.get("/metrics");
  const seconds = Math.floor(to.getTime() / 1_000);
  const name = "etcd_server_certificate_expiry_timestamp_seconds";
  assert.ok(metrics!.body.includes(`${name}{setting="--cert-file"} ${seconds}\n`));
  const end = member.logEnd;
  await copyFile(next.key, old.key);
  await copyFile(next.cert, old.cert);
  process.kill(member.pid!, "SIGHUP");
  await member.logShows(/reloaded the TLS files/, end);
});

test("a member whose clock is an hour behind starts, and logs that its certificate is not valid yet", async (t) => {
  const ca = await TestCa.create(t);
  const [from, to] = [new Date(Date.now() + 3_600_000), new Date(Date.now() + 7_200_000)];
  const coming = await ca.issue("m1", { from, to });
  const args = [`--cert-file=${coming.cert}`, `--key-file=${coming.key}`];
  const member = await ClusterMember.create({ kind: "appliance", name: "m1", args });
  t.after(() => member.dispose());
  const secure = `${member.clientUrl.replace("http:", "https:").replace(/\d+$/, "0")}`;
  member.start([`--initial-cluster=${member.initialEntry}`, `--listen-client-urls=${member.clientUrl},${secure}`]);
  await member.ready();
  assert.match(member.log, /the certificate \(CN=m1\) is not valid yet and will be rejected.*clock-says/);
});
