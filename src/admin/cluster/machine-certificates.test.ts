import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { globSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { parseSans } from "../../platform/tls/index.ts";
import { tryLock } from "../../store/datadir/layout/index.ts";
import { findAdminAccess } from "../certs/admin-access.ts";
import { Ca } from "../certs/ca.ts";
import { caLockName } from "../certs/ca-file.ts";
import { locateCa } from "../certs/paths.ts";
import { editSettings } from "../settings/machine-config.ts";
import { deleteCopies, installCertificates, issueForMachines } from "./machine-certificates.ts";

/** A machine with the CA, whose member has never started. Nothing listens at port 1. */
async function createMachine(t: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), "etcd-machine-"));
  t.after(() => rm(directory, { recursive: true }));
  const options = {
    settingsFile: join(directory, "etcd.conf"),
    caDirectory: join(directory, "ca"),
    now: () => new Date(),
  };
  const lines = [
    "# gr\xfcn",
    "ETCD_NAME=m1",
    `ETCD_DATA_DIR=${directory}/data`,
    "ETCD_LISTEN_CLIENT_URLS=https://127.0.0.9:2",
    "ETCD_ADVERTISE_CLIENT_URLS=https://127.0.0.9:2",
    "ETCD_LISTEN_PEER_URLS=http://127.0.0.9:1",
    "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.9:1",
    `ETCD_CERT_FILE=${directory}/pki/m1.crt`,
    `ETCD_KEY_FILE=${directory}/pki/m1.key`,
  ];
  await writeFile(options.settingsFile, `${lines.join("\n")}\n`, "latin1");
  (await Ca.open(await locateCa(options), { now: new Date(), ifMissing: "create" })).close();
  await issueForMachines(options, [], []);
  return { directory, options };
}

test("a member that moves keeps its old address in its certificate, and a new machine does not inherit it", async (t) => {
  const { directory, options } = await createMachine(t);
  const addressesOf = (pem: Buffer) => parseSans(new X509Certificate(pem)).ip.slice(0, -2);
  const issue = async (address: string, keepsHosts: boolean) => {
    const issued = await issueForMachines(options, [{ name: "m2", kind: "member", hosts: [address], keepsHosts }]);
    return addressesOf(Buffer.from(issued!.get("m2")!.certificates["m2.crt"]!, "base64"));
  };
  await issue("10.0.0.2", false);
  assert.deepEqual(await issue("10.1.0.2", true), ["10.1.0.2", "10.0.0.2"]);
  assert.deepEqual(await issue("10.2.0.2", false), ["10.2.0.2"]);

  await (
    await editSettings(options.settingsFile, new Map([["ETCD_ADVERTISE_CLIENT_URLS", "https://127.0.0.8:2"]]))
  ).write();
  assert.match(await readFile(options.settingsFile, "latin1"), /^# gr\xfcn\n/);
  await issueForMachines(options, [], []);
  assert.deepEqual(addressesOf(await readFile(join(directory, "pki/m1.crt"))), ["127.0.0.8", "127.0.0.9"]);
});

test("the copies of a member's keys are deleted, unless it may run from them", async (t) => {
  const { directory, options } = await createMachine(t);
  const names = ["m2", "m3", "m4"];
  await issueForMachines(
    options,
    names.map((name) => ({ name, kind: "member", hosts: ["10.0.0.2"], keepsHosts: false })),
  );
  await writeFile(
    join(options.caDirectory, "members/m3/etcd.conf"),
    `ETCD_KEY_FILE=${options.caDirectory}/members/m3/pki/m3.key`,
  );
  await writeFile(join(options.caDirectory, "members/m2/etcd.conf"), "ETCD_KEY_FILE=/etc/etcd/pki/m2.key");
  for (const name of ["m1", "m2", "m2", "m3"]) await deleteCopies(options, { name });
  const keys = globSync("**/m?.key", { cwd: directory });
  assert.deepEqual(keys.sort(), ["ca/members/m3/pki/m3.key", "ca/members/m4/pki/m4.key", "pki/m1.key"]);
});

test("a running member cannot renew its certificate while those of a join file are installed", async (t) => {
  const { directory } = await locateCa((await createMachine(t)).options);
  const isLocked = (): boolean => {
    const lock = tryLock(join(directory, caLockName));
    lock?.release();
    return lock === undefined;
  };
  await installCertificates(directory, {
    get "m1.crt"() {
      return btoa(`locked: ${isLocked()}`);
    },
  });
  assert.equal(await readFile(join(directory, "m1.crt"), "utf8"), "locked: true");
  assert.equal(isLocked(), false);
});

test("the admin identity is for the members, with TLS, and for no other server", async (t) => {
  const { directory, options } = await createMachine(t);
  const find = (...endpoints: string[]) =>
    findAdminAccess(options.settingsFile, endpoints.length > 0 ? endpoints : undefined).then((found) =>
      found?.isAdmin ? { endpoint: found.endpoint, ...found.tls } : undefined,
    );
  const pki = join(directory, "pki");
  const expected = {
    endpoint: "https://127.0.0.9:2",
    caFile: `${pki}/ca.crt`,
    certFile: `${pki}/m1-admin.pem`,
    keyFile: `${pki}/m1-admin.pem`,
  };
  assert.deepEqual(await find(), expected);
  assert.deepEqual(await find("https://localhost:2379"), expected);
  assert.equal(await find("http://127.0.0.9:2"), undefined);
  assert.equal(await find("https://127.0.0.9:2", "https://other.test:2379"), undefined);
  await rm(expected.certFile);
  assert.equal(await find(), undefined);
});
