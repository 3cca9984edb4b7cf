// Goal: nobody but its owner sees a secret. Method: programs get secrets in every way that they can be given, do their
// work and fail; then everything that they print, log, serve and write outside the backend is searched. Core files have
// a test of their own.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { checkSettings, effectiveSettingsFields, usedVariables } from "../../../src/platform/config/index.ts";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { ProxyProcess } from "../../proxy/reverse/support/proxy-process.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ClusterMember, loopbackPlace } from "../../support/cluster/member.ts";
import { runCommand } from "../../support/command.ts";
import type { ClientTls } from "../../support/etcd-client.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { getText } from "../../support/get-text.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

/** No word of these is in any message. */
const secrets = {
  root: "Sesame-root",
  mistyped: "Sesame-mistyped",
  discovery: "Sesame-discovery",
  url: "Sesame-url",
  jwt: "Sesame-jwt-key-of-thirty-two-bytes",
  bucket: "Sesame-bucket",
};
const inUrl = `root:${secrets.url}@`;

/** What others can see, and where. */
class Seen {
  readonly #texts: (readonly [place: string, text: string])[] = [];
  readonly #keys: string[] = [];

  /** A file with a private key, of which no line may be seen. */
  async isSecret(file: string): Promise<void> {
    const text = (await readFile(file, "utf8")).replaceAll("\\n", "\n");
    const key = /PRIVATE KEY-----\n(.+?)\n-----END/s.exec(text)?.[1];
    assert.ok(key, file);
    this.#keys.push(...key.split("\n"));
  }

  add(place: string, text: string | undefined): void {
    assert.ok(text, `nothing was seen of ${place}`);
    this.#texts.push([place, text]);
  }

  async addProcess(place: string, pid: number): Promise<void> {
    const line = await readFile(`/proc/${pid}/cmdline`, "latin1");
    assert.match(line, /etcd/);
    this.add(`the command line of ${place}`, line);
    const name = (await readFile(`/proc/${pid}/comm`, "latin1")).trim();
    this.add(`the name of ${place}`, name);
  }

  /** All files except the backend and the WAL, which contain the users' hashes and values. */
  async addFiles(place: string, directory: string): Promise<void> {
    const entries = await readdir(directory, { recursive: true, withFileTypes: true });
    for (const { name, parentPath } of entries.filter((entry) => entry.isFile())) {
      const path = join(parentPath, name);
      if (/\/member\/(?:store|wal|snap)\//.test(path)) continue;
      const text = await readFile(path, "latin1");
      if (text !== "") this.add(`${place}: ${path}`, text);
    }
  }

  /** Runs a program until it exits. @returns what it printed */
  async run(
    program: "etcd" | "etcdctl" | "etcdutl",
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const [command, ...own] = ownCommand(program);
    const { stdout, stderr } = await runCommand(command, [...own, ...args], { env });
    this.add(`${program} ${args.join(" ")} ${JSON.stringify(env)}`, stdout + stderr);
    return stdout + stderr;
  }

  /** Each secret that was seen, and where. */
  found(): string[] {
    assert.ok(this.#keys.length > 0);
    const words = [...Object.values(secrets), ...this.#keys];
    return this.#texts.flatMap(([place, text]) =>
      words.filter((word) => text.includes(word)).map((word) => `${word} in ${place}: ${text}`),
    );
  }
}

/** The servers' HTTP status endpoints; a proxy forwards those that it does not serve itself. */
const served = [
  "/metrics",
  "/debug/vars",
  "/debug/pprof/cmdline",
  "/health?exclude=",
  "/version",
  "/config/local/log",
  "/v2/members",
  "/v2/stats/self",
  "/nothing",
];

async function bodyOf(url: string, tls: ClientTls): Promise<string> {
  const response = await getText(url, { tls });
  assert.ok(response !== undefined, url);
  return `${response.status} ${response.body}`;
}

/** A discovery service for a cluster of one, for those who give the password in its URL. */
async function serveDiscovery(t: TestContext): Promise<string> {
  const nodes: unknown[] = [];
  const wanted = `Basic ${Buffer.from(`root:${secrets.url}`).toString("base64")}`;
  const server = createServer(async (request, response) => {
    const isSize = request.url!.endsWith("/_config/size");
    if (request.headers.authorization !== wanted) {
      response.writeHead(500).end("{}");
      return;
    }
    if (request.method === "PUT") {
      const form = new URLSearchParams(Buffer.concat(await request.toArray()).toString());
      nodes.push({ key: request.url!.split("?")[0], value: form.get("value"), createdIndex: 1 });
    }
    response.end(JSON.stringify({ node: isSize ? { value: "1" } : { key: "/token", nodes } }));
  });
  server.listen(0, loopbackHost);
  await once(server, "listening");
  t.after(() => server.close());
  t.after(() => server.closeAllConnections());
  return `http://${inUrl}${loopbackHost}:${(server.address() as AddressInfo).port}/token`;
}

test("no secret is printed, logged, served or shown among the processes", async (t) => {
  const seen = new Seen();
  const directory = await temporaryDirectory(t);
  const ca = await TestCa.create(t);
  const files = await ca.issue("m1", { hosts: [loopbackHost, "localhost"] });
  await seen.isSecret(files.key);
  const tls = { caFile: ca.caFile, ...files };
  const file = async (name: string, text: string): Promise<string> => {
    await writeFile(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  const jwtKey = await file("jwt", secrets.jwt);
  const auditLog = join(directory, "audit");

  const discovery = ["--discovery-user", `root:${secrets.discovery}`];
  const member = await ClusterMember.create({
    kind: "appliance",
    name: "m1",
    tls,
    place: {
      ...(await loopbackPlace()),
      launcher: [
        "env",
        `APPLIANCE_CONTAINER_ROOT_PASSWORD=${secrets.root}`,
        `ETCD_DISCOVERY_PASSWORD=${secrets.discovery}`,
      ],
    },
    args: [
      "--log-level=debug",
      "--enable-pprof",
      "--bcrypt-cost=4",
      "--audit-log",
      auditLog,
      "--auth-token",
      `jwt,sign-method=HS256,priv-key=${jwtKey}`,
      ...discovery,
    ],
  });
  t.after(() => member.dispose());
  member.start(["--discovery", await serveDiscovery(t)]);
  await member.ready();
  const proxy = await ProxyProcess.start({
    tls,
    args: [
      "--log-level=debug",
      "--proxy-endpoints",
      member.clientUrl,
      ...discovery,
      "--peer-cert-file",
      tls.cert,
      "--peer-key-file",
      tls.key,
      "--peer-trusted-ca-file",
      tls.caFile,
    ],
  });
  t.after(() => proxy.dispose());

  const secure = ["--cacert", tls.caFile, "--cert", tls.cert, "--key", tls.key];
  const root = ["--user", `root:${secrets.root}`];
  for (const { url, name } of [
    { url: member.clientUrl, name: "the member" },
    { url: proxy.url, name: "the proxy" },
  ]) {
    const base = ["--endpoints", url, ...secure];
    const ctl = (...args: string[]) => seen.run("etcdctl", [...base, ...args]);
    assert.match(await ctl("put", "key", "value", ...root, "--debug"), /OK/);
    assert.match(await ctl("get", "key", "--user=root", `--password=${secrets.root}`), /value/);
    const env = { ETCDCTL_USER: "root", ETCDCTL_PASSWORD: secrets.root };
    assert.match(await seen.run("etcdctl", [...base, "get", "key", "--debug"], env), /value/);
    const mistyped = `--password=${secrets.mistyped}`;
    assert.match(await ctl("get", "key", "--user=root", mistyped), /authentication failed/);
    await ctl("user", "add", `someone:${secrets.mistyped}`, ...root);
    const [program, ...own] = ownCommand("etcdctl");
    const watch = new EtcdProcess([program, ...own, ...base, "watch", "key", ...root]);
    t.after(() => watch.kill());
    await eventually("etcdctl hides its password", async () => {
      const line = await readFile(`/proc/${watch.child.pid}/cmdline`, "latin1");
      return line.includes("watch") && !line.includes(secrets.root);
    });
    for (const path of served) seen.add(`${path} of ${name}`, await bodyOf(`${url}${path}`, tls));
  }
  await seen.addProcess("the member", member.pid!);
  await seen.addProcess("the proxy", proxy.pid);
  seen.add("the member's log", member.log);
  seen.add("the proxy's log", proxy.log);
  seen.add("the audit log", await readFile(auditLog, "utf8"));
  await seen.addFiles("the member", member.dataDir);
  await seen.addFiles("the proxy", proxy.dataDir);
  assert.match(member.log, /"discovery":\{"value":"http:\/\/\*\*\*@/);
  assert.deepEqual(seen.found(), []);
});

test("no error message contains a secret", async (t) => {
  const seen = new Seen();
  const directory = await temporaryDirectory(t);
  const ca = await TestCa.create(t);
  const { key, cert } = await ca.issue("m1");
  await seen.isSecret(key);
  const file = async (name: string, text: string): Promise<string> => {
    await writeFile(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  const nowhere = await freeAddress();
  const url = `http://${inUrl}${nowhere}`;

  const settings: Readonly<Record<string, string>> = {
    "discovery-user": `root:${secrets.discovery}`,
    "discovery-password": secrets.discovery,
    "discovery-pasword": secrets.discovery,
    "discovery-endpoints": url,
    "discovery-proxy": url,
    discovery: `ftp://${inUrl}${nowhere}`,
    "listen-client-urls": url,
    "listen-peer-urls": `${url}/path`,
    "initial-cluster": `default=${url}`,
    "proxy-endpoints": url,
    "distributed-tracing-address": url,
    "log-outputs": url,
    "config-file": key,
  };
  const data = `--data-dir=${join(directory, "data")}`;
  for (const [flag, value] of Object.entries(settings)) {
    const variable = `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;
    const fromFile = (text: string) => ({ argv: ["--config-file=f"], env: {}, text });
    const ways: { argv: string[]; env: Record<string, string>; text?: string }[] = [
      { argv: [`--${flag}=${value}`], env: {} },
      { argv: [`--${flag}`, value, value], env: {} },
      { argv: [], env: { [variable]: value } },
      { argv: [`--${flag}=${value}x`], env: { [variable]: value } },
      fromFile(`${flag}: ${value}\n`),
      fromFile(`${flag}: "${value}\nname: m1\n`),
      fromFile(`${variable}=${value}\n`),
    ];
    for (const { argv, env, text } of ways) {
      const read = (path: string) => (path === "f" ? Promise.resolve(Buffer.from(text!)) : readFile(path));
      const input = { argv: [data, ...argv], env, readFile: read };
      const { errors, warnings, resolution } = await checkSettings(input);
      const shown = resolution && [effectiveSettingsFields(resolution), usedVariables(resolution.provenance)];
      const messages = errors.map(({ message }) => message);
      seen.add(`${argv} ${JSON.stringify(env)} ${text}`, JSON.stringify([messages, warnings, shown]));
    }
  }
  const etcd = (args: readonly string[], env = {}) => seen.run("etcd", [data, ...args], env);
  const given = [`--discovery=ftp://${inUrl}${nowhere}`, "--discovery-password", secrets.discovery];
  const inFile = `discovery: ftp://${inUrl}${nowhere}\ndiscovery-config: {client: {auth: {password: ${secrets.discovery}}}}\n`;
  for (const mode of [[], ["--check-config"], ["--log-format=console"]]) {
    await etcd([...given, ...mode]);
    await etcd(mode, { ETCD_DISCOVERY: given[0]!.split("=")[1], ETCD_DISCOVERY_PASSWORD: given[2] });
    await etcd(["--config-file", await file("yaml", inFile), ...mode]);
  }
  await etcd(["--auth-token", `jwt,sign-method=RS256,priv-key=${await file("jwt", secrets.jwt)}`]);
  await etcd(["--limits-file", key]);
  await etcd([`--listen-client-urls=https://${nowhere}`, `--cert-file=${key}`, `--key-file=${cert}`]);

  const ctl = (args: readonly string[], env = {}) =>
    seen.run("etcdctl", [...args, "--dial-timeout=100ms", "--command-timeout=100ms"], env);
  const user = `--user=root:${secrets.root}`;
  for (const endpoint of [url, `${inUrl}${nowhere}`, `ftp://${inUrl}${nowhere}`]) {
    const endpoints = `--endpoints=${endpoint}`;
    for (const command of ["get a", "endpoint health", "endpoint status", "member list", "nothing"]) {
      await ctl([endpoints, user, ...command.split(" ")]);
    }
    await ctl(["get", "a", "--debug"], { ETCDCTL_ENDPOINTS: endpoint });
  }
  await ctl(["get", "a", user, `--password=${secrets.root}`, "--endpoints", nowhere]);
  await ctl(["get", "a", `--cacert=${key}`, `--cert=${key}`, `--key=${cert}`]);
  await ctl(["user", "add", `root:${secrets.root}`, "more", "words"]);
  const credentials = [
    await file("no-id", `aws_secret_access_key=${secrets.bucket}\n`),
    await file("all", `aws_access_key_id=a\naws_secret_access_key=${secrets.bucket}\n`),
  ];
  for (const path of credentials) {
    const to = [`--copy-to=${url}/bucket/${secrets.bucket.slice(0, 3)}`];
    const backup = ["backup", "--directory", join(directory, "backups"), ...to];
    await ctl([...backup, "--copy-credentials", path, "--endpoints", nowhere]);
  }

  const conf = join(directory, "etcd.conf");
  const caDir = join(directory, "ca");
  const certs = (...args: string[]) => seen.run("etcdctl", ["certs", ...args, "--file", conf, "--ca-dir", caDir]);
  await certs("init");
  await certs("issue", "member", `m1=${loopbackHost}`);
  await certs("issue", "client", "backup");
  await certs("show");
  const names = await readdir(caDir, { recursive: true });
  const withKeys = [...names.filter((name) => /\.(key|pem)$/.test(name)), "../pki/authority.json"];
  assert.ok(withKeys.length > 2);
  for (const name of withKeys) await seen.isSecret(join(caDir, name));
  await certs("issue", "client", "backup", "--force");
  assert.deepEqual(seen.found(), []);
});
