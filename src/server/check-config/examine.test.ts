// Findings about settings and the machine. Files and listeners are real, in the test's own directory.
import assert from "node:assert/strict";
import { chmod, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { RsaCa } from "../../client/core/testing/certificates.ts";
import type { Finding } from "../../platform/base/index.ts";
import { parseEtcdUrl, type RunResolution, resolveSettings } from "../../platform/config/index.ts";
import { TestCa } from "../../platform/tls/testing/test-ca.ts";
import { examineBootstrap } from "./examine-bootstrap.ts";
import { examineClock } from "./examine-clock.ts";
import { examineContent, examineDataDir, examineFreeSpace } from "./examine-data-dir.ts";
import { examineListeners, examineReach } from "./examine-listeners.ts";
import { examineRenewal, listRenewedDirectories } from "./examine-renewal.ts";
import { examineWritable } from "./examine-sandbox.ts";
import { examinePair, examineTlsFiles } from "./examine-tls-files.ts";
import { warningToFinding } from "./setting-findings.ts";

const root = { name: "root", uid: 0, gids: [0] };

async function directory(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "check-config-"));
  t.after(() => rm(path, { recursive: true, force: true }));
  return path;
}

async function resolve(...argv: string[]): Promise<RunResolution> {
  const resolution = await resolveSettings({ argv, env: {}, readFile });
  assert.ok(resolution.kind === "run");
  return resolution;
}

const describe = (findings: readonly Finding[]) =>
  findings.map(({ severity, about, text }) => `${severity} ${about} ${text}`);
const severitiesOf = (findings: readonly Finding[]) => findings.map(({ severity }) => severity);

test("a private key that all users can read causes a warning", async (t) => {
  const ca = await TestCa.create(t);
  const { cert, key } = await ca.issue("server");
  const listening = ["--listen-client-urls=https://localhost:0", `--cert-file=${cert}`];
  const advertising = "--advertise-client-urls=https://localhost:2379";
  const resolution = await resolve(...listening, advertising, `--key-file=${key}`);
  const examine = async () =>
    describe(await examineTlsFiles(resolution, { account: root, now: new Date() })).join("\n");
  assert.doesNotMatch(await examine(), /all users/);
  await chmod(key, 0o644);
  assert.match(await examine(), /^warning --key-file all users of this machine can read .* 644\)$/m);
});

test("renewal needs a writable directory and, on a member, the CA and its lock", async (t) => {
  const pki = await directory(t);
  const [authority, lock] = [join(pki, "authority.json"), join(pki, ".lock")];
  const files = [`--cert-file=${pki}/a.crt`, `--key-file=${pki}/a.key`, `--trusted-ca-file=${pki}/ca.crt`];
  const { settings } = await resolve(...files, "--auto-renew-certs");
  const account = { name: "user etcd", uid: process.getuid!() + 1, gids: [] };
  const remedies = async (isProxy = false) =>
    (await examineRenewal(settings, { account, isProxy })).map(({ severity, remedy }) => `${severity}: ${remedy}`);
  await chmod(pki, 0o755);
  assert.deepEqual(await remedies(), [`warning: chown -h etcd: ${pki}`]);
  assert.deepEqual(await examineRenewal((await resolve(...files)).settings, { account, isProxy: false }), []);
  await chmod(pki, 0o777);
  assert.deepEqual(await remedies(), []);
  await writeFile(authority, "", { mode: 0o600 });
  await writeFile(lock, "", { mode: 0o644 });
  assert.deepEqual(await remedies(), [`warning: chown -h etcd: ${authority} ${lock}`]);
  assert.deepEqual(await remedies(true), []);

  const unit = new Map(Object.entries({ ProtectSystem: "strict", ConfigurationDirectory: "etcd" }));
  const renewed = [...listRenewedDirectories(settings, false), "/etc/etcd/pki"];
  const findings = examineWritable({ dataDir: "", walDir: "", logOutputs: [], renewed }, unit);
  assert.deepEqual(
    findings.map(({ code, params }) => [code, params]),
    [["renewal-read-only", { path: pki }]],
  );
});

test("addresses are bound together and released", async (t) => {
  const path = await directory(t);
  const other = createServer().listen(0, "127.0.0.1");
  await new Promise((listening) => other.once("listening", listening));
  const { port } = other.address() as { port: number };
  t.after(() => other.close());
  const taken = `http://127.0.0.1:${port}`;
  const { settings } = await resolve(
    `--listen-client-urls=${taken},http://192.0.2.1:0,unix://${path}/socket,unix://${path}/none/socket`,
    "--advertise-client-urls=http://localhost:2379",
    "--listen-peer-urls=http://127.0.0.1:0",
  );
  const findings = await examineListeners(settings, { account: root, isRunning: false });
  const byText = (part: string) => findings.find(({ text }) => text.includes(part))?.severity;
  assert.equal(byText("address already in use"), "problem");
  assert.equal(byText("cannot assign requested address"), "problem");
  assert.equal(byText(`unix://${path}/socket is available`), "fine");
  assert.equal(byText("cannot be created"), "problem");
  assert.equal(byText("http://127.0.0.1:0 is available"), "fine");
  assert.deepEqual(await readdir(path), []);
  const running = await examineListeners(settings, { account: root, isRunning: true });
  assert.match(describe(running).join("\n"), /fine --listen-client-urls .* is in use by the member/);
});

test("advertised URLs are checked, and plain HTTP that others can reach", async () => {
  const { settings } = await resolve(
    "--name=a",
    "--listen-client-urls=http://0.0.0.0:2379",
    "--advertise-client-urls=http://0.0.0.0:2379",
    "--listen-peer-urls=http://127.0.0.1:2380",
    "--initial-cluster=a=http://localhost:2380,b=http://10.0.0.2:2380",
  );
  assert.deepEqual(
    examineReach(settings).map(({ about }) => about),
    ["--listen-client-urls", "--initial-advertise-peer-urls", "--advertise-client-urls"],
  );
});

test("a certificate and its key are checked together", async (t) => {
  const path = await directory(t);
  const ca = new RsaCa(path);
  const issue = async (name: string, fromSeconds: number, toSeconds: number) => {
    const names = { dns: ["m1.example"], ip: ["10.0.0.1"], validity: { fromSeconds, toSeconds } };
    const { cert, key } = await ca.issue(name, names);
    return { certPem: await readFile(cert, "utf8"), keyPem: await readFile(key, "utf8") };
  };
  const dayS = 86_400;
  const good = await issue("good", -dayS, 100 * dayS);
  const old = await issue("old", -20 * dayS, -10 * dayS);
  const early = await issue("early", dayS, 100 * dayS);
  const advertised = ["https://m1.example:2379", "https://10.0.0.1:2379"].map(parseEtcdUrl);
  const read = (setting: string, pem: string | undefined) =>
    pem === undefined ? undefined : { file: { setting, path: "f" }, bytes: Buffer.from(pem) };
  const examine = (
    { certPem, keyPem }: { certPem?: string | undefined; keyPem?: string | undefined },
    urls = advertised,
  ) => {
    const pair = { cert: read("--cert-file", certPem), key: read("--key-file", keyPem) };
    return examinePair({ ...pair, advertised: urls }, new Date());
  };
  assert.deepEqual(severitiesOf(examine(good)), ["fine"]);
  assert.match(describe(examine(old)).join(), /problem --cert-file the certificate expired on/);
  assert.match(describe(examine(early)).join(), /problem --cert-file the certificate is valid only from/);
  const mixed = examine({ certPem: good.certPem, keyPem: old.keyPem });
  assert.match(describe(mixed).join(), /problem --key-file the key does not match/);
  assert.match(
    describe(examine({ certPem: "none" })).join(),
    /problem --cert-file f cannot be used: .*not in PEM format/,
  );
  assert.match(
    describe(examine({ keyPem: good.certPem })).join(),
    /problem --key-file f cannot be used: no private key found: the file contains CERTIFICATE/,
  );
  const elsewhere = [parseEtcdUrl("https://m2.example:2379"), parseEtcdUrl("https://10.0.0.2:1")];
  const foreign = examine(good, elsewhere);
  assert.deepEqual(severitiesOf(foreign), ["fine", "warning", "warning"]);
  assert.deepEqual(examine({}), []);
});

test("a data directory is checked and not created", async (t) => {
  const path = await directory(t);
  const missing = await resolve(`--data-dir=${path}/none`);
  const data = await examineDataDir(missing.settings, root);
  assert.equal(data.holds, "empty");
  assert.equal(data.isRunning, false);
  assert.deepEqual(await readdir(path), []);
  const stranger = { name: "user etcd", uid: 64_123, gids: [64_123] };
  const closed = await examineDataDir(missing.settings, stranger);
  assert.equal(severitiesOf(closed.findings)[0], "problem");
  const found = { existed: true, looseMode: undefined, foreignNames: [], notice: undefined };
  const options = { isRunning: false, importOn: false };
  const severities = (["empty", "member", "upstream", "proxy"] as const).map(
    (holds) => examineContent("/d", { ...found, holds }, options)[0]?.severity,
  );
  assert.deepEqual(severities, ["fine", "fine", "problem", "note"]);
  const importing = examineContent("/d", { ...found, holds: "upstream" }, { ...options, importOn: true });
  assert.deepEqual(severitiesOf(importing), ["fine"]);
  const messy = { ...found, holds: "empty", looseMode: "755", foreignNames: ["lost+found"] } as const;
  assert.deepEqual(severitiesOf(examineContent("/d", messy, options)), ["warning", "warning", "fine"]);
});

test("the disk should be larger than the quota", () => {
  const gib = 1024 ** 3;
  const room = { usedBytes: 0, quotaBytes: 2 * gib };
  assert.equal(examineFreeSpace({ ...room, freeBytes: 3 * gib }).severity, "fine");
  assert.equal(examineFreeSpace({ ...room, freeBytes: 2 * gib }).severity, "warning");
  assert.equal(examineFreeSpace({ ...room, freeBytes: 2 * gib, usedBytes: gib }).severity, "fine");
  const unlimited = { ...room, quotaBytes: Number.MAX_SAFE_INTEGER };
  assert.equal(examineFreeSpace({ ...unlimited, freeBytes: gib }).severity, "fine");
});

test("a clock that went back causes a warning", () => {
  const now = new Date("2027-03-01T12:00:00Z");
  assert.equal(examineClock(now, undefined).severity, "fine");
  assert.equal(examineClock(now, new Date("2027-03-01T12:00:30Z")).severity, "fine");
  assert.equal(examineClock(now, new Date("2027-03-01T12:02:00Z")).severity, "warning");
  assert.equal(examineClock(new Date("1970-01-01T00:03:00Z"), undefined).severity, "warning");
});

test("how a member without data finds its cluster", async () => {
  const lookup = async (host: string) => (host === "unknown" ? [] : [host]);
  const examine = async (holds: string, ...argv: string[]) =>
    describe(await examineBootstrap(await resolve("--name=a", ...argv), holds, lookup)).join("\n");
  const own = "a=http://localhost:2380";
  assert.match(await examine("member"), /^fine .* is ignored/);
  assert.match(await examine("proxy"), /^fine .* is used by the proxy/);
  assert.match(await examine("empty", "--proxy=on"), /^fine .* is used by the proxy/);
  assert.match(await examine("empty"), /^fine .* single-member cluster/);
  assert.match(await examine("empty", "--initial-cluster=b=http://b:1"), /^problem .*local name "a"/);
  assert.match(await examine("empty", "--initial-cluster=a=http://a:1"), /^problem .*a=http:\/\/a:1/);
  const two = `--initial-cluster=${own},b=http://unknown:2380`;
  assert.match(await examine("empty", two), /^warning .*the host unknown\nwarning .*2 members/);
  const joining = "--initial-cluster-state=existing";
  assert.match(await examine("empty", two, joining), /note .* joins a running cluster of 1 others/);
  assert.match(await examine("empty", "--discovery-srv=example.com"), /^note .* discovery/);
});

test("a warning includes its fields", () => {
  const { text } = warningToFinding({ message: "given twice", fields: { used: "a", none: undefined } });
  assert.equal(text, "given twice: used a");
});

test("a directory that the unit does not let the service write to is a problem", () => {
  const unit = new Map([
    ["ProtectSystem", "strict"],
    ["ReadWritePaths", "-/srv -/mnt"],
    ["StateDirectory", "etcd"],
    ["LogsDirectory", "etcd"],
  ]);
  const check = (dataDir: string, logOutputs = ["default"]) =>
    describe(examineWritable({ dataDir, walDir: "", logOutputs }, unit));
  assert.deepEqual(check("/var/lib/etcd/default"), []);
  assert.deepEqual(check("/srv/etcd", ["/var/log/etcd/one.log"]), []);
  assert.deepEqual(check("/srvother/etcd"), [
    "problem --data-dir the unit does not let the service write to /srvother/etcd",
  ]);
  assert.deepEqual(check("/srv/etcd", ["stderr", "/opt/etcd.log"]), [
    "problem --log-outputs the unit does not let the service write to /opt/etcd.log",
  ]);
  assert.deepEqual(describe(examineWritable({ dataDir: "/x", walDir: "", logOutputs: [] }, new Map())), []);
});

test("a data directory in a parent that is not writable causes a warning about the peers file", async (t) => {
  const parent = await directory(t);
  const { settings } = await resolve(`--data-dir=${await mkdtemp(join(parent, "data"))}`);
  const account = { name: "user etcd", uid: process.getuid!() + 1, gids: [] };
  for (const mode of [0o755, 0o777]) {
    await chmod(parent, mode);
    const { findings } = await examineDataDir(settings, account);
    assert.equal(
      findings.some(({ code }) => code === "peers-file-unwritable"),
      mode === 0o755,
    );
  }
});
