// Files and output of init, from flags and from prompts. Files are real, in a temporary directory; the settings are not
// checked by etcd (--skip-check), and the cluster to join is a fake one.

import assert from "node:assert/strict";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { rejectUnreachable } from "../../../admin/init/join-cluster.ts";
import { startCommand } from "../../../admin/init/next-steps.ts";
import { singleSettings } from "../../../admin/init/plan.ts";
import { recommend } from "../../../admin/init/recommended.ts";
import { parseHosts } from "../../../admin/init/validate.ts";
import { fillConf, writeConf } from "../../../admin/settings/conf-file.ts";
import { quotedValue } from "../../../admin/settings/edit-conf.ts";
import type { MachineConfig } from "../../../admin/settings/machine-config.ts";
import { shippedConf } from "../../../admin/settings/shipped-conf.ts";
import { FakeServer, unaryHandler } from "../../../client/core/testing/fake-server.ts";
import { fakeIo } from "../../../platform/cli/testing/fake-io.ts";
import { PowerCut } from "../../../platform/host/testing/power-cut.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { runEtcdctl } from "../commands.ts";

const { MemberAdd, MemberList } = services["etcdserverpb.Cluster"];

function directory(t: TestContext): string {
  const path = mkdtempSync(join(tmpdir(), "etcdctl-init-"));
  t.after(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function init(args: readonly string[], responses?: string) {
  const terminal = responses === undefined ? {} : { stdin: responses, secrets: [] };
  const io = fakeIo(terminal);
  const exitCode = await runEtcdctl(["init", ...args], io);
  return { exitCode, stdout: io.stdoutText, stderr: io.stderrText };
}

/** The active lines of a file. */
const inForce = (text: string) => text.split("\n").filter((line) => /^[^#]/.test(line));

test("settings are filled in where the installed file has them, and the rest is unchanged", () => {
  const text = fillConf(new Map([["ETCD_NAME", "a b"]]), "Title.");
  const [title, blank, ...rest] = text.split("\n");
  assert.deepEqual([title, blank], ["# Title.", "#"]);
  const expected = shippedConf().replace("#ETCD_NAME=default", 'ETCD_NAME="a b"');
  assert.equal(rest.join("\n"), expected);
});

test("values are quoted for systemd", () => {
  assert.equal(quotedValue("http://[::1]:2379,http://a:1"), "http://[::1]:2379,http://a:1");
  assert.equal(quotedValue('a "b" \\ $c `d`'), '"a \\"b\\" \\\\ \\$c \\`d\\`"');
});

test("a single member listens on localhost unless an address is given", async (t) => {
  const file = join(directory(t), "etcd.conf");
  const { exitCode, stdout, stderr } = await init(["--single", "--recommended=false", "--skip-check", "--file", file]);
  assert.deepEqual({ exitCode, stderr }, { exitCode: 0, stderr: "" });
  assert.match(stdout, /^Wrote .*: a single member, default\nNote: .*RETENTION.*\nNext:\n {2}etcd --config-file /);
  assert.deepEqual(inForce(readFileSync(file, "utf8")), [
    "ETCD_NAME=default",
    "ETCD_DATA_DIR=/var/lib/etcd/default",
    "ETCD_LISTEN_CLIENT_URLS=http://localhost:2379",
    "ETCD_ADVERTISE_CLIENT_URLS=http://localhost:2379",
    "ETCD_LISTEN_PEER_URLS=http://localhost:2380",
    "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://localhost:2380",
  ]);
  assert.equal(statSync(file).mode & 0o777, 0o640);
  const named = await init(["--single", "--address", "db.example", "--tls=false", "--file", "-"]);
  assert.match(named.stdout, /^ETCD_LISTEN_CLIENT_URLS=http:\/\/0\.0\.0\.0:2379$/m);
  assert.match(named.stdout, /^ETCD_ADVERTISE_CLIENT_URLS=http:\/\/db\.example:2379$/m);
});

test("a proxy gets the endpoints of the cluster, and the files for them", async () => {
  const files = ["--cacert", "/ca", "--cert", "/c", "--key", "/k"];
  const endpoints = ["--endpoints", "10.0.0.1:2379,https://[fd00::2]:2379"];
  const { stdout } = await init([
    "--proxy",
    "--readonly",
    "--tls=false",
    "--address",
    "10.0.0.9",
    ...endpoints,
    ...files,
    "--file",
    "-",
  ]);
  assert.deepEqual(inForce(stdout), [
    "ETCD_DATA_DIR=/var/lib/etcd/default",
    "ETCD_LISTEN_CLIENT_URLS=http://10.0.0.9:2379,http://127.0.0.1:2379",
    "ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.9:2379",
    "ETCD_CLIENT_CERT_FILE=/c",
    "ETCD_CLIENT_KEY_FILE=/k",
    "ETCD_TRUSTED_CA_FILE=/ca",
    "ETCD_READABLE_JOURNAL=true",
    "ETCD_PROXY=readonly",
    "ETCD_PROXY_ENDPOINTS=https://10.0.0.1:2379,https://[fd00::2]:2379",
  ]);
  const nowhere = await init(["--proxy", "--file", "-"]);
  assert.match(nowhere.stderr, /--proxy needs --endpoints/);
  const member = await init(["--single", "--readonly", "--file", "-"]);
  assert.match(member.stderr, /--readonly is valid with --proxy, not with --single/);
});

const three = "m1=10.0.0.1,m2=10.0.0.2,m3=fd00::3";

test("a new cluster has the same list and token on every machine", async (t) => {
  const path = directory(t);
  const file = join(path, "etcd.conf");
  const others = join(path, "others");
  const { exitCode, stdout } = await init([
    "--tls=false",
    "--cluster",
    three,
    "--name",
    "m1",
    "--file",
    file,
    "--other-hosts",
    others,
    "--skip-check",
  ]);
  assert.equal(exitCode, 0);
  assert.deepEqual(readdirSync(others).sort(), ["m2.conf", "m3.conf"]);
  const texts = [file, join(others, "m2.conf"), join(others, "m3.conf")].map((name) =>
    inForce(readFileSync(name, "utf8")),
  );
  const cluster = "m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://[fd00::3]:2380";
  for (const lines of texts) assert.ok(lines.includes(`ETCD_INITIAL_CLUSTER=${cluster}`));
  const tokens = texts.map((lines) => lines.find((line) => /_TOKEN=etcd-[0-9a-f]{12}$/.test(line)));
  assert.equal(new Set(tokens).size, 1);
  assert.ok(tokens[0] !== undefined);
  assert.ok(texts[2]!.includes("ETCD_LISTEN_PEER_URLS=http://[fd00::3]:2380"));
  assert.ok(texts[1]!.includes("ETCD_LISTEN_CLIENT_URLS=http://10.0.0.2:2379,http://127.0.0.1:2379"));
  assert.match(stdout, /put .*m2\.conf on m2 \(10\.0\.0\.2\)/);
});

test("without files for the other machines, their commands and lines are printed", async (t) => {
  const file = join(directory(t), "etcd.conf");
  const given = ["--tls=false", "--cluster", three, "--name", "m2", "--token", "prod", "--peer-port", "3380"];
  const { stdout } = await init([...given, "--file", file, "--skip-check"]);
  assert.match(
    stdout,
    /on m1 \(10\.0\.0\.1\): etcdctl init --tls=false --cluster m1=10\.0\.0\.1,.* --name m1 --token prod .* --peer-port 3380 ETCD_READABLE_JOURNAL=true ETCD_AUTO_COMPACTION_RETENTION=24h\n/,
  );
  assert.match(stdout, /^ {6}ETCD_NAME=m3$/m);
});

test("a cluster on the network gets certificates for all machines, and settings that use them", async (t) => {
  const path = directory(t);
  const file = join(path, "etcd.conf");
  const args = ["--cluster", three, "--name", "m1", "--file", file, "--skip-check"];
  const { exitCode, stdout, stderr } = await init(args);
  assert.equal(exitCode, 0, stderr);
  const lines = inForce(readFileSync(file, "utf8"));
  for (const line of [
    "ETCD_LISTEN_CLIENT_URLS=https://10.0.0.1:2379,https://127.0.0.1:2379",
    "ETCD_INITIAL_CLUSTER=m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380,m3=https://[fd00::3]:2380",
    `ETCD_CERT_FILE=${path}/pki/m1.crt`,
    "ETCD_CLIENT_CERT_AUTH=true",
    "ETCD_AUTO_RENEW_CERTS=true",
    `ETCD_PEER_CRL_FILE=${path}/pki/revoked.crl`,
    "ETCD_PEER_CERT_ALLOWED_HOSTNAME=etcd-member",
  ]) {
    assert.ok(lines.includes(line), line);
  }
  const [m2, m3] = [join(path, "ca/members/m2"), join(path, "ca/members/m3")];
  assert.ok(
    stdout.includes(
      `  tar -cC ${m2} pki etcd.conf | ssh root@10.0.0.2 tar -xC ${path} && rm -r ${m2}/pki ${m2}/etcd.conf\n`,
    ),
  );
  assert.deepEqual(readdirSync(join(path, "ca")), ["members"], "no client has a key");
  assert.match(readFileSync(join(m3, "etcd.conf"), "utf8"), /^ETCD_KEY_FILE=.*\/pki\/m3\.key$/m);
  assert.match(stdout, /^ {2}export ETCDCTL_CACERT=\S+ ETCDCTL_CERT=\S+m1-admin\.pem ETCDCTL_KEY=\S+ /m);
  const others = join(path, "others");
  const again = await init([...args, "--force", "--other-hosts", others]);
  assert.match(again.stdout, /put .*m2\.conf on m2 .*\n {2}tar -cC \S+ pki \| ssh/);
});

test("a new cluster revokes the members of a CA from a backup, unless this machine may be one of them", async (t) => {
  const setUp = async (path: string, ...flags: string[]) => {
    const place = ["--file", join(path, "etcd.conf"), "--data-dir", join(path, "data"), "--skip-check"];
    const { exitCode, stdout, stderr } = await init(["--cluster", three, "--name", "m1", ...place, ...flags]);
    assert.equal(exitCode, 0, stderr);
    return stdout.match(/^Revoked all/gm)?.length ?? 0;
  };
  const old = directory(t);
  await setUp(old);
  const unused = readFileSync(join(old, "pki/authority.json"), "utf8");
  const used = unused.replace('"machineId"', '"confirmedStep":0,$&');
  const withCa = (text: string, path = directory(t)) => {
    mkdirSync(join(path, "pki"), { recursive: true });
    writeFileSync(join(path, "pki/authority.json"), text, { mode: 0o600 });
    return path;
  };
  assert.equal(await setUp(withCa(used)), 3);
  assert.equal(await setUp(withCa(unused)), 0);
  assert.equal(await setUp(withCa(used, old), "--force", "--recommended"), 0);
  const survivor = withCa(used);
  mkdirSync(join(survivor, "data/member"), { recursive: true });
  assert.equal(await setUp(survivor, "--force"), 0);
});

test("a member joins over TLS once it has its certificate", async (t) => {
  const path = directory(t);
  const place = ["--name", "m4", "--address", "10.0.0.4", "--file", join(path, "etcd.conf")];
  const joining = ["--join", "--endpoints", "https://10.0.0.1:2379", ...place];
  const { exitCode, stderr } = await init([...joining, "--skip-check"]);
  assert.equal(exitCode, 128);
  assert.match(stderr, /there is no .*m4\.crt yet: run "etcdctl certs issue member m4=10\.0\.0\.4"/);
  assert.deepEqual(readdirSync(path), []);
});

test("only a new cluster that is not on loopback gets TLS by default", async () => {
  const schemes = async (...args: string[]) => {
    const lines = inForce((await init([...args, "--file", "-"])).stdout).join();
    return [...new Set(lines.match(/https?(?=:)/g))].join();
  };
  for (const address of ["10.0.0.1", "db.example", "fd00::1"]) {
    assert.equal(await schemes("--single", "--address", address), "https");
    assert.equal(await schemes("--single", "--address", address, "--tls=false"), "http");
  }
  for (const address of ["localhost", "127.0.0.2", "::1"])
    assert.equal(await schemes("--single", "--address", address), "http");
  assert.equal(await schemes("--cluster", "a=127.0.0.1,b=10.0.0.2", "--name", "a"), "https");
  assert.equal(await schemes("--cluster", "a=127.0.0.1,b=127.0.0.2", "--name", "a"), "http");
});

test("a repeated command keeps the scheme of a member without TLS, unless it sets up a new one", async (t) => {
  const path = directory(t);
  const [file, data] = [join(path, "etcd.conf"), join(path, "data")];
  const args = ["--cluster", three, "--name", "m1", "--file", file, "--data-dir", data, "--skip-check"];
  await init([...args, "--tls=false"]);
  assert.match((await init(args)).stdout, /^Nothing to do/);
  mkdirSync(join(data, "member/wal"), { recursive: true });
  assert.match((await init([...args, "--force", "ETCD_ENABLE_V2=true"])).stdout, /^Wrote/);
  assert.match(readFileSync(file, "utf8"), /^ETCD_ADVERTISE_CLIENT_URLS=http:/m);
  rmSync(data, { recursive: true });
  await init([...args, "--force"]);
  assert.match(readFileSync(file, "utf8"), /^ETCD_ADVERTISE_CLIENT_URLS=https:/m);
});

test("a proxy opens a local or a TLS cluster to the network only with --tls=false", async () => {
  const proxy = (endpoint: string, ...more: string[]) =>
    init(["--proxy", "--endpoints", endpoint, ...more, "--file", "-"]);
  for (const endpoint of ["localhost:2479", "https://10.0.0.1:2379"]) {
    assert.match((await proxy(endpoint, "--address=10.0.0.9")).stderr, /without TLS: .*--tls=false/);
    assert.equal((await proxy(endpoint, "--address=10.0.0.9", "--tls=false")).exitCode, 0);
    assert.equal((await proxy(endpoint)).exitCode, 0);
  }
  assert.equal((await proxy("http://10.0.0.1:2379", "--address=10.0.0.9")).exitCode, 0);
});

test("an edited file is not replaced, or a copy is kept", async (t) => {
  const path = directory(t);
  const file = join(path, "etcd.conf");
  writeFileSync(file, shippedConf());
  assert.equal((await init(["--single", "--skip-check", "--file", file])).exitCode, 0);
  assert.deepEqual(readdirSync(path), ["etcd.conf"]);
  const first = readFileSync(file, "utf8");
  const again = ["--single", "--name", "two", "--skip-check", "--file", file];
  const refused = await init(again);
  assert.equal(refused.exitCode, 1);
  assert.match(refused.stderr, /has been changed since it was installed, and is left as it is: --force/);
  assert.equal(readFileSync(file, "utf8"), first);
  const forced = await init([...again, "--force"]);
  assert.match(forced.stdout, /The old file is kept as .*etcd\.conf\.\d{8}T\d{6}Z\n/);
  const kept = readdirSync(path).find((name) => name !== "etcd.conf")!;
  assert.equal(readFileSync(join(path, kept), "utf8"), first);
  assert.match(readFileSync(file, "utf8"), /^ETCD_NAME=two$/m);
});

test("missing flags are prompted for at a terminal, and again after an invalid reply", async (t) => {
  const file = join(directory(t), "etcd.conf");
  const responses = `no\n2\nm1\n${three}\nm9\nm1\n/srv/etcd\n`;
  const { exitCode, stderr, stdout } = await init(["--file", file, "--skip-check"], responses);
  assert.equal(exitCode, 0, stderr);
  assert.match(stderr, /--cluster must be NAME=ADDRESS/);
  assert.match(stderr, /expected one of m1, m2, m3/);
  assert.match(stdout, /a new cluster, m1/);
  assert.match(readFileSync(file, "utf8"), /^ETCD_DATA_DIR=\/srv\/etcd$/m);
  const alone = await init(["--file", "-"], "\n\n\n\n\n");
  assert.match(alone.stdout, /^ETCD_NAME=default$/m);
  assert.match(alone.stdout, /^ETCD_CERT_FILE=\/etc\/etcd\/pki\/default\.crt$/m);
  const ended = await init(["--file", file], "no\n1\n");
  assert.equal(ended.exitCode, 5);
  assert.equal((await init(["--file", file])).exitCode, 128);
});

async function cluster(t: TestContext) {
  const { Member, MemberAddResponse, MemberListResponse } = etcdserverpb;
  const members = [
    Member.create({ id: 0xan, name: "m1", peerUrls: ["http://10.0.0.1:2380"] }),
    Member.create({ id: 0xbn, name: "", peerUrls: ["http://10.0.0.2:2380"] }),
  ];
  const server = await FakeServer.start(t, [
    unaryHandler(MemberList, () => MemberListResponse.create({ members })),
    unaryHandler(MemberAdd, ({ peerUrls, isLearner }) => {
      const member = Member.create({ id: 0xcn, peerUrls, isLearner });
      members.push(member);
      return MemberAddResponse.create({ member, members });
    }),
  ]);
  return { members, endpoint: server.endpoint };
}

test("a joining member gets the running cluster's list, and prints the command for the cluster", async (t) => {
  const { members, endpoint } = await cluster(t);
  const file = join(directory(t), "etcd.conf");
  const args = ["--join", "--name", "m3", "--address", "10.0.0.3", "--skip-check", "--learner"];
  const { exitCode, stdout, stderr } = await init([...args, "--endpoints", endpoint, "--file", file]);
  assert.equal(exitCode, 0, stderr);
  const lines = inForce(readFileSync(file, "utf8"));
  const list = "m1=http://10.0.0.1:2380,member-b=http://10.0.0.2:2380,m3=http://10.0.0.3:2380";
  assert.ok(lines.includes(`ETCD_INITIAL_CLUSTER=${list}`));
  assert.ok(lines.includes("ETCD_INITIAL_CLUSTER_STATE=existing"));
  assert.match(stdout, /member add m3 --peer-urls http:\/\/10\.0\.0\.3:2380 --learner\n/);
  assert.equal(members.length, 2);
  const added = await init([...args, "--add", "--endpoints", endpoint, "--file", "-"]);
  assert.equal(members.length, 3);
  assert.match(added.stdout, /m3=http:\/\/10\.0\.0\.3:2380$/m);
  const again = await init([...args, "--add", "--endpoints", endpoint, "--file", file, "--force"]);
  assert.equal(members.length, 3);
  assert.doesNotMatch(again.stdout, /member add/);
  assert.match(again.stdout, /member promote c /);
});

test("a joining member is added only after its settings are checked and written", async (t) => {
  const { members, endpoint } = await cluster(t);
  const path = directory(t);
  const args = ["--join", "--add", "--name", "m3", "--address", "10.0.0.3", "--endpoints", endpoint];
  const file = join(path, "etcd.conf");
  // Not even root can write below a dangling link.
  symlinkSync(join(path, "missing", "target"), join(path, "link"));
  const unwritable = await init([...args, "--skip-check", "--file", join(path, "link", "etcd.conf")]);
  assert.match(unwritable.stderr, /cannot write/);
  const withoutEtcd = fakeIo({ env: { PATH: path } });
  await runEtcdctl(["init", ...args, "--file", file], withoutEtcd);
  assert.match(withoutEtcd.stderrText, /cannot run etcd --check-config/);
  assert.equal(members.length, 2);
  const retried = await init([...args, "--skip-check", "--file", file]);
  assert.equal(retried.exitCode, 0, retried.stderr);
  assert.doesNotMatch(retried.stdout, /member add/);
  assert.equal(members.length, 3);
});

test("invalid flags are rejected by name, and nothing is written", async (t) => {
  const path = directory(t);
  const file = join(path, "etcd.conf");
  const rejections: [string[], RegExp][] = [
    [["--single", "--join"], /one of --single, --cluster, --join and --proxy is needed; given: --single, --join/],
    [["--single", "--token", "a"], /--token is valid with --cluster, not with --single/],
    [["--single", "--address", "10.0.0.1:2379"], /--address must be an IP address or a host name/],
    [["--single", "--address", "0.0.0.0"], /must be one machine's address/],
    [["--single", "--name", "a=b"], /--name may contain only letters/],
    [["--single", "--data-dir", "etcd"], /--data-dir must be an absolute path: "etcd"/],
    [["--single", "--peer-port", "0"], /--peer-port must be from 1 to 65535: 0/],
    [["--single", "--peer-port", "2379"], /must differ: 2379/],
    [["--cluster", "m1=10.0.0.1,m1=10.0.0.2"], /--cluster has m1 twice/],
    [["--cluster", three], /--name is needed/],
    [["--cluster", three, "--name", "m4"], /--name must be one of --cluster \(m1, m2, m3\)/],
    [["--join", "--name", "a"], /--join needs --address/],
    [["--join", "--name", "a", "--address", "10.0.0.1"], /--join needs --endpoints/],
    [["--single", "-w", "table"], /table not supported as output format/],
  ];
  for (const [args, message] of rejections) {
    const { exitCode, stderr } = await init([...args, "--file", file]);
    assert.notEqual(exitCode, 0);
    assert.match(stderr, message);
  }
  assert.deepEqual(readdirSync(path), []);
  assert.throws(() => parseHosts("m1=10.0.0.256"), /must be an IP address or a host name/);
});

test("a power cut at any moment leaves the old settings or the new ones, and all files in the end", async (t) => {
  const path = directory(t);
  const file = join(path, "etcd.conf");
  writeFileSync(file, "old");
  const power = await PowerCut.watch(t, path);
  power.atEveryStep((left) => {
    const isReplaced = readFileSync(file, "utf8") !== "old";
    const old = Object.keys(left).filter((name) => left[name] === "old");
    const kept = old.filter((name) => name !== "etcd.conf");
    assert.ok((isReplaced ? kept : old).length > 0, JSON.stringify(left));
  });
  const others = join(path, "for", "others");
  const { exitCode } = await init([
    "--tls=false",
    "--cluster",
    three,
    "--name",
    "m1",
    "--file",
    file,
    "--force",
    "--other-hosts",
    others,
    "--skip-check",
  ]);
  assert.equal(exitCode, 0);
  const left = power.left();
  assert.match(left["etcd.conf"]!, /^ETCD_NAME=m1$/m);
  assert.match(left["for/others/m2.conf"]!, /^ETCD_NAME=m2$/m);
  assert.match(left["for/others/m3.conf"]!, /^ETCD_NAME=m3$/m);
});

test("a member whose peer URL is on localhost is reported before another machine joins", () => {
  const { Member } = etcdserverpb;
  const members = [Member.create({ id: 10n, name: "m1", peerUrls: ["http://localhost:2380"] })];
  assert.throws(
    () => rejectUnreachable({ address: "10.0.0.2" }, members),
    /^AdminError: member m1 can be reached only on its own machine, .* etcdctl member update a --peer-urls /,
  );
  rejectUnreachable({ address: "127.0.0.1" }, members);
  rejectUnreachable({ address: "10.0.0.2" }, [Member.create({ name: "m1", peerUrls: ["http://10.0.0.1:2380"] })]);
});

test("a further member of this machine is started by its own unit", () => {
  assert.equal(startCommand("/etc/etcd/etcd.conf"), "systemctl enable --now etcd");
  assert.equal(startCommand("/etc/etcd/two.conf"), "systemctl enable --now etcd@two");
  assert.equal(startCommand("/srv/two.conf"), "etcd --config-file /srv/two.conf");
});

test("a file that is replaced several times within a second is kept each time", async (t) => {
  const place = directory(t);
  const file = join(place, "etcd.conf");
  const now = new Date("2030-01-02T03:04:05Z");
  for (const text of ["a", "b", "c"]) {
    writeFileSync(file, text);
    await writeConf(file, Buffer.from("next"), { keepsOldAt: now });
  }
  const kept = readdirSync(place).filter((name) => name !== "etcd.conf");
  assert.deepEqual(kept.map((name) => readFileSync(join(place, name), "utf8")).sort(), ["a", "b", "c"]);
});

const journal = "ETCD_READABLE_JOURNAL=true";
const retention = "ETCD_AUTO_COMPACTION_RETENTION=24h";

test("the recommended settings for the role are the default, and operands win", async () => {
  const added = async (...args: string[]) => {
    const list = async (...more: string[]) => inForce((await init([...args, ...more, "--file", "-"])).stdout);
    const plain = await list("--recommended=false");
    assert.deepEqual(await list("--recommended"), await list());
    return (await list()).filter((line) => !plain.includes(line));
  };
  assert.deepEqual(await added("--single"), [retention, journal]);
  for (const own of ["RETENTION=0", "RETENTION=", "MODE=revision"]) {
    assert.deepEqual(await added("--single", `ETCD_AUTO_COMPACTION_${own}`), [journal]);
  }
  const proxy = ["--proxy", "--endpoints", "http://10.0.0.1:2379", "--client-port", "2479"];
  assert.deepEqual(await added(...proxy), ["ETCD_ADVERTISE_CLIENT_URLS=http://localhost:2479", journal]);
  assert.equal((await added(...proxy, "--address=web1"))[0], "ETCD_ADVERTISE_CLIENT_URLS=http://web1:2479");
});

test("a command of release 1.4 that is repeated changes nothing", async (t) => {
  const formerly = [journal, retention, "ETCD_AUTO_DISARM_QUOTA_ALARM=true"];
  const proxy = ["--proxy", "--endpoints", "http://10.0.0.1:2379"];
  for (const [kind, operands, flags] of [
    [["--single"], [], []],
    [["--cluster", "m1=127.0.0.1", "--name", "m1", "--tls"], [], []],
    [proxy, [], []],
    [["--single"], formerly, ["--recommended"]],
  ] as const) {
    const place = directory(t);
    const args = [...kind, "--skip-check", "--file", join(place, "etcd.conf"), "--data-dir", join(place, "data")];
    assert.match((await init([...args, "--recommended=false", ...operands])).stdout, /^Wrote/);
    for (const force of [[], ["--force"]]) {
      assert.match((await init([...args, ...flags, ...force])).stdout, /^Nothing to do/, `${[...kind, ...force]}`);
    }
  }
});

test("new settings for a member with data add a retention only on request, and keep the one that it has", async (t) => {
  const place = directory(t);
  const file = join(place, "etcd.conf");
  const rewrite = async (...more: string[]) => {
    await init(["--single", "--skip-check", "--force", "--file", file, "--data-dir", place, ...more]);
    return inForce(readFileSync(file, "utf8")).includes(retention);
  };
  assert.equal(await rewrite("--recommended=false"), false);
  mkdirSync(join(place, "member/wal"), { recursive: true });
  assert.equal(await rewrite("--client-port=1"), false);
  assert.equal(await rewrite("--recommended"), true);
  assert.equal(await rewrite("--client-port=2"), true);
});

test("the daily backup is enabled for a new cluster, also after an interruption, and for nothing else", async (t) => {
  const place = directory(t);
  const conf = { isSetUp: true, values: new Map() } as unknown as MachineConfig;
  const ports = { client: 2379, peer: 2380 };
  const plan = {
    kind: "single",
    name: "m",
    dataDir: place,
    ports,
    certificates: undefined,
    address: undefined,
  } as const;
  const withValues = (givenSettings: Record<string, string>) =>
    ({ ...conf, values: singleSettings({ ...plan, givenSettings }) }) as MachineConfig;
  const starts = async (old?: MachineConfig, isWanted?: boolean) =>
    (await recommend(plan, { old, isWanted })).startsBackups;
  const [bare, recommended] = [withValues({}), withValues({ ETCD_READABLE_JOURNAL: "true" })];
  assert.deepEqual([await starts(), await starts(recommended)], [true, true]);
  assert.deepEqual([await starts(undefined, false), await starts(bare)], [false, false]);
  const joining = { ...plan, kind: "join", address: "127.0.0.2", learner: false, add: false } as const;
  assert.deepEqual(await recommend(joining, { old: undefined, isWanted: true }), {
    settings: new Map([["ETCD_READABLE_JOURNAL", "true"]]),
    startsBackups: true,
  });
  const joins = async (old?: MachineConfig, isWanted?: boolean) =>
    (await recommend(joining, { old, isWanted })).startsBackups;
  assert.deepEqual([await joins(), await joins(bare), await joins(undefined, false)], [true, true, false]);
  mkdirSync(join(place, "member/wal"), { recursive: true });
  assert.equal(await joins(bare), false);
  assert.deepEqual([await starts(), await starts(recommended), await starts(recommended, true)], [true, false, false]);
});

test("--auth is rejected where init cannot start a cluster, and writes nothing without a password", async (t) => {
  const place = directory(t);
  const file = ["--file", join(place, "etcd.conf"), "--skip-check"];
  for (const [args, message] of [
    [["--cluster", "a=127.0.0.1,b=127.0.0.2", "--name", "a", ...file], /needs a --cluster of one member/],
    [["--proxy", "--endpoints", "http://127.0.0.1:1", ...file], /valid with --single and --cluster/],
    [["--from", "m2.join", ...file], /valid with --single and --cluster/],
    [["--single", "--file", "-"], /needs a settings file/],
    [["--single", ...file], /password must have 1 to 72 bytes/],
  ] as const) {
    assert.match((await init(["--auth", ...args])).stderr, message);
  }
  const { stdout } = await init(["--auth", "--single", "--dry-run", ...file]);
  assert.match(stdout, /\nWould start default\nWould add the user root, and enable authentication\n$/);
  assert.deepEqual(readdirSync(place), []);
});

test("the commands for the other machines decline the recommended settings too", async (t) => {
  const args = ["--cluster", "a=127.0.0.1,b=127.0.0.2", "--name", "a", "--skip-check", "--recommended=false"];
  const { stdout } = await init([...args, "--file", join(directory(t), "etcd.conf")]);
  assert.match(stdout, /on b \(127.0.0.2\): etcdctl init --recommended=false --cluster/);
});
