// `etcd grpc-proxy` in front of a member: users, leases, locks, groups of proxies, TLS, the command line.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fetchPage } from "../../../src/admin/fetch-page.ts";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { etcdserverpb, services, v3electionpb, v3lockpb } from "../../../src/wire/protobuf/index.ts";
import { logIn, startUsers } from "../../server/auth/support/users.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { runCommand } from "../../support/command.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import { ownCommand } from "../../support/own-command.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { requireUpstream, upstreamEtcd, upstreamEtcdctl } from "../../support/upstream.ts";
import { startProxiedMember as setUp } from "./support/proxied-member.ts";
import { renewTogether } from "./support/renew-together.ts";
import { startSubProgram } from "./support/sub-program.ts";
import { WatchingClient } from "./support/watching.ts";

const { Compact, Put, Range } = services["etcdserverpb.KV"];
const { MemberList } = services["etcdserverpb.Cluster"];
const { RoleRevokePermission } = services["etcdserverpb.Auth"];
const { Lock } = services["v3lockpb.Lock"];
const { Campaign, Leader } = services["v3electionpb.Election"];
const { PutRequest, RangeRequest } = etcdserverpb;

const put = (key: string) => PutRequest.create({ key: Buffer.from(key) });
const get = (key: string) => RangeRequest.create({ key: Buffer.from(key), serializable: true });

test("each user has their own permissions, for reads, watches and cached ranges", async (t) => {
  const { member, client } = await setUp(t);
  await client.request(Put, put("a"));
  await client.request(Range, get("a"));
  const { client: admin, as } = await startUsers(member.endpoint, {
    ann: [{ kind: "READWRITE", key: "a" }],
    bob: [{ kind: "READWRITE", key: "b" }],
  });
  t.after(() => admin.close());
  const [ann, bob] = [await logIn(client, "ann"), await logIn(client, "bob")];
  assert.equal((await ann.request(Range, get("a"))).kvs.length, 1);
  assert.match(await bob.try(Range, get("a")), /permission denied/);

  const watching = [ann, bob].map(({ options }) => new WatchingClient(client, options.metadata));
  for (const stream of watching) stream.create({ key: Buffer.from("a") });
  const [granted, refused] = await Promise.all(watching.map((stream) => stream.created()));
  assert.equal(granted!.canceled, false);
  assert.match(refused!.cancelReason, /permission denied/);

  // ann loses access to a range that she has just read.
  const revoke = { role: "ann", key: Buffer.from("a") };
  const request = etcdserverpb.AuthRoleRevokePermissionRequest.create(revoke);
  await as("root").request(RoleRevokePermission, request);
  assert.match(await ann.try(Range, get("a")), /permission denied/);
  for (const stream of watching) stream.close();
});

test("a serializable read is served from the cache until the key changes", async (t) => {
  const { address, client } = await setUp(t);
  const hits = async () => {
    const { body = "" } = (await getText(`http://${address}/proxy/metrics`)) ?? {};
    return Number(/^etcd_grpc_proxy_cache_hits_total (\d+)/m.exec(body)?.[1]);
  };
  const version = async (serializable: boolean) => {
    const request = RangeRequest.create({ key: Buffer.from("a"), serializable });
    return (await client.request(Range, request)).kvs[0]?.version;
  };
  await client.request(Put, put("a"));
  assert.equal(await version(true), 1);
  assert.equal(await version(true), 1);
  assert.equal(await hits(), 1);
  await client.request(Put, put("a"));
  assert.equal(await version(true), 2);
  assert.equal(await version(false), 2);
  assert.equal(await hits(), 1);
});

test("the cache serves nothing older than a linearizable read, and nothing that was compacted", async (t) => {
  const { client, direct } = await setUp(t);
  const version = async (fields: Partial<etcdserverpb.RangeRequest>) =>
    (await client.request(Range, RangeRequest.create({ key: Buffer.from("a"), ...fields }))).kvs[0]?.version;
  await direct.request(Put, put("a"));
  assert.equal(await version({ serializable: true }), 1);
  await direct.request(Put, put("a"));
  assert.deepEqual([await version({}), await version({ serializable: true })], [2, 2]);
  assert.equal(await version({ serializable: true, revision: 2n }), 1);
  await client.request(Compact, Compact.request.create({ revision: 3n }));
  await assert.rejects(version({ serializable: true, revision: 2n }), /compacted/);
});

test("locks and elections invalidate the cache", async (t) => {
  const { client } = await setUp(t);
  const values = async () => {
    const request = RangeRequest.create({ key: Buffer.from("\0"), rangeEnd: Buffer.from("\0"), serializable: true });
    return (await client.request(Range, request)).kvs.map(({ value }) => value.toString());
  };
  const { Unlock } = services["v3lockpb.Lock"];
  const { Proclaim, Resign } = services["v3electionpb.Election"];
  const name = Buffer.from("n");
  assert.deepEqual(await values(), []);
  const { key } = await client.request(Lock, v3lockpb.LockRequest.create({ name }));
  assert.deepEqual(await values(), [""]);
  await client.request(Unlock, v3lockpb.UnlockRequest.create({ key }));
  assert.deepEqual(await values(), []);
  const { leader } = await client.request(Campaign, v3electionpb.CampaignRequest.create({ name, value: name }));
  assert.deepEqual(await values(), ["n"]);
  await client.request(Proclaim, v3electionpb.ProclaimRequest.create({ leader, value: Buffer.from("m") }));
  assert.deepEqual(await values(), ["m"]);
  await client.request(Resign, v3electionpb.ResignRequest.create({ leader }));
  assert.deepEqual(await values(), []);
});

test("many clients renew one lease at once; a revoked one is reported as gone", async (t) => {
  assert.ok((await renewTogether(t)) >= 1);
});

test("locks and elections are in the namespace, too", async (t) => {
  const { direct, client } = await setUp(t, ["--namespace", "one/"]);
  const name = Buffer.from("n");
  const { key } = await client.request(Lock, v3lockpb.LockRequest.create({ name }));
  assert.match(key.toString(), /^n\//);
  const election = { name: Buffer.from("e") };
  const { leader } = await client.request(Campaign, v3electionpb.CampaignRequest.create(election));
  assert.match(leader!.key.toString(), /^e\//);
  const { kv } = await client.request(Leader, v3electionpb.LeaderRequest.create(election));
  assert.deepEqual(kv!.key, leader!.key);
  const all = RangeRequest.create({ key: Buffer.from([0]), rangeEnd: Buffer.from([0]) });
  const stored = (await direct.request(Range, all)).kvs.map((found) => found.key.toString());
  assert.deepEqual(stored.sort(), [`one/${key}`, `one/${leader!.key}`].sort());
});

test("registered proxies are the members of their group, until they stop", async (t) => {
  const group = ["--resolver-prefix", "/proxies", "--resolver-ttl", "5"];
  const first = await setUp(t, group);
  const endpoints = ["--endpoints", first.member.endpoint];
  const second = await startSubProgram(t, "grpc-proxy", [...endpoints, ...group]);
  const members = async () => {
    const response = await first.client.request(MemberList, etcdserverpb.MemberListRequest.create());
    return response.members.flatMap(({ clientUrls }) => clientUrls).sort();
  };
  await eventually("both are listed", async () => (await members()).length === 2);
  assert.deepEqual(await members(), [first.address, second.address].sort());
  if (requireUpstream(t, "etcd") !== undefined) {
    // The entries are those of upstream's proxies.
    const upstream = await startSubProgram(t, "grpc-proxy", [...endpoints, ...group], { kind: "upstream" });
    await eventually("all are listed", async () => (await members()).length === 3);
    assert.ok((await members()).includes(upstream.address));
    await upstream.process.kill();
    await eventually("a killed one leaves", async () => (await members()).length === 2);
  }
  await second.process.stop();
  assert.deepEqual(await members(), [first.address]);
});

test("with authentication, a proxy registers as a user of its own, whose permissions no client gets", async (t) => {
  const member = await TestServer.start("appliance");
  t.after(() => member.stop());
  const { client: direct, as } = await startUsers(member.endpoint, {
    proxies: [{ kind: "READWRITE", key: "/proxies/", end: "/proxies0" }],
  });
  t.after(() => direct.close());
  const password = join(await temporaryDirectory(t), "password");
  await writeFile(password, "proxies\n");
  const { address, process } = await startSubProgram(t, "grpc-proxy", [
    "--endpoints",
    member.endpoint,
    "--resolver-prefix",
    "/proxies",
    "--resolver-ttl",
    "5",
    "--user",
    "proxies",
    "--password-file",
    password,
  ]);
  const range = { key: Buffer.from("/proxies/"), rangeEnd: Buffer.from("/proxies0") };
  const registered = async () =>
    (await as("root").request(Range, RangeRequest.create(range))).kvs.map(({ key }) => String(key));
  await eventually("it is registered", async () => (await registered()).length === 1);
  assert.deepEqual(await registered(), [`/proxies/${address}`]);
  const client = new EtcdClient(address);
  t.after(() => client.close());
  const { members } = await client.request(MemberList, etcdserverpb.MemberListRequest.create());
  assert.deepEqual(members[0]!.clientUrls, [address]);
  await assert.rejects(client.request(Range, RangeRequest.create(range)), /user name is empty/);
  await process.stop();
  assert.deepEqual(await registered(), []);
});

test("requests and responses are logged if enabled, but no passwords", async (t) => {
  const { client, process } = await setUp(t, ["--experimental-enable-grpc-logging"]);
  await client.request(Put, put("shown"));
  const request = etcdserverpb.AuthenticateRequest.create({ name: "ann", password: "hidden" });
  await client.call(services["etcdserverpb.Auth"].Authenticate, request);
  assert.ok(await process.log.shows(/Auth\/Authenticate/, { from: 0 }));
  assert.match(process.log.text, /"client request","method":"\/etcdserverpb.KV\/Put".*c2hvd24=/);
  assert.doesNotMatch(process.log.text, /hidden/);
});

test("TLS on both sides, with client certificates", async (t) => {
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const directory = await temporaryDirectory(t);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const names = { dns: ["localhost"], ip: ["127.0.0.1"] };
  const server = await ca.issue("server", names);
  const client = await ca.issue("client", {});
  const member = await startTlsServer("appliance", { ca, server, client, directory });
  t.after(() => member.stop());
  const toCluster = ["--endpoints", `https://${member.endpoint}`, "--cacert", ca.caFile];
  const named = await runCommand(ownCommand("etcd")[0], [
    ...ownCommand("etcd").slice(1),
    "grpc-proxy",
    "start",
    "--listen-addr",
    await freeAddress(),
    ...toCluster,
    "--cert",
    client.cert,
    "--key",
    client.key,
  ]);
  assert.match(named.stderr, /cert has non empty Common Name \(client\)/);
  assert.equal(named.exit, 1);

  const nameless = await ca.issue("", {});
  const { address } = await startSubProgram(t, "grpc-proxy", [
    ...toCluster,
    "--cert",
    nameless.cert,
    "--key",
    nameless.key,
    "--cert-file",
    server.cert,
    "--key-file",
    server.key,
    "--trusted-ca-file",
    ca.caFile,
  ]);
  const ctl = (...args: readonly string[]) =>
    runCommand(upstreamEtcdctl, ["--endpoints", `https://${address}`, "--cacert", ca.caFile, ...args], {
      env: { ETCDCTL_API: "3" },
    });
  const own = ["--cert", client.cert, "--key", client.key, "--insecure-skip-tls-verify"];
  assert.equal((await ctl(...own, "put", "a", "1")).stdout, "OK\n");
  assert.equal((await ctl(...own, "get", "a")).stdout, "a\n1\n");
  assert.notEqual((await ctl("--insecure-skip-tls-verify", "get", "a")).exit, 0);

  // The member's endpoint is an IP address, which is not valid as SNI.
  assert.match(member.endpoint, /^127\.0\.0\.1:/);
  const tls = { certFile: client.cert, keyFile: client.key, insecureSkipVerify: true };
  const metrics = await fetchPage({ endpoints: [`https://${address}`], tls }, { path: "/metrics", timeoutMs: 20_000 });
  assert.equal(metrics.status, 200, metrics.text);
  assert.match(metrics.text, /^etcd_server_has_leader 1$/m);
});

test("the flags are those of upstream etcd, with the same types and defaults", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const [program, ...args] = ownCommand("etcd");
  for (const name of ["gateway", "grpc-proxy"]) {
    const [own, upstream] = await Promise.all([
      runCommand(program, [...args, name, "start", "--help"]),
      runCommand(upstreamEtcd, [name, "start", "--help"]),
    ]);
    const known = flagsIn(own.stdout);
    for (const [flag, form] of flagsIn(upstream.stdout)) assert.equal(known.get(flag), form, flag);
  }
});

/** Each flag with its type and default. */
function flagsIn(help: string): Map<string, string> {
  const lines = help.matchAll(/--([a-z-]+)( (?:strings?|duration|u?int)(?:32)?)? {2}.*?(\(default [^()]*\))?$/gm);
  return new Map(
    [...lines].map(([, name = "", type = "", initial = ""]) => {
      return [name, `${type.replace("32", "")} ${initial}`];
    }),
  );
}

test("an invalid command line makes the proxy exit with an error that names the flag", async (t) => {
  const [program, ...args] = ownCommand("etcd");
  const own = ["--endpoints", await freeAddress(), "--listen-addr", await freeAddress()];
  const missing = join(await temporaryDirectory(t), "missing");
  const cases: readonly (readonly [flags: readonly string[], output: RegExp])[] = [
    [["--resolver-ttl", "5"], /invalid resolver-prefix ""/],
    [["--resolver-prefix", "/p"], /invalid resolver-ttl 0/],
    [["--tls-min-version", "9"], /tls-min-version is invalid: unexpected TLS version "9"/],
    [["--cert-file", missing], /must both be present.*--key-file/],
    [["--trusted-ca-file", missing], /requires a certificate: set --cert-file and --key-file/],
    [["--cacert", missing], /missing/],
    [["--user", "u"], /invalid password-file "": required when --user is set/],
    [["--user", "u", "--password-file", missing], /Cannot read .*missing \(--password-file\)/],
    [["--max-send-bytes", "0"], /invalid max-send-bytes 0/],
    [["--listen-cipher-suites", "X"], /unexpected TLS cipher suite "X"/],
    [["--metrics-addr", "x"], /Cannot listen on "x".*\(--metrics-addr\)/],
  ];
  for (const [flags, output] of cases) {
    const result = await runCommand(program, [...args, "grpc-proxy", "start", ...own, ...flags]);
    assert.match(result.stderr, output);
    assert.equal(result.exit, 1);
  }
});

test("a CRL without TLS only causes a warning", async (t) => {
  const { client, process } = await setUp(t, ["--client-crl-file", join(await temporaryDirectory(t), "missing")]);
  await client.request(Put, put("a"));
  assert.match(process.log.text, /--client-crl-file has no effect/);
});
