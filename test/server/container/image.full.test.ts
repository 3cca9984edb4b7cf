// The image as people use it: the cluster of compose.yaml, the commands of tutorials, and the variables of Bitnami's
// image.
// @weight core
// @reads tree
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { chown, mkdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, type TestContext, test } from "node:test";
import { parse } from "yaml";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { killAndWait } from "../../support/child-process.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { requireNamespaces } from "../../support/cluster/network/ip.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { makeHosts } from "../../support/hosts.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { requireUpstream, startUpstreamEtcd } from "../../support/upstream.ts";
import { Container, type ContainerSpec, type Image } from "./support/container.ts";
import { missingPodman, Podman } from "./support/podman.ts";
import { unpackImage } from "./support/unpack-image.ts";

const repository = join(import.meta.dirname, "../../..");
const work = mkdtempSync(join(tmpdir(), "etcd-image-"));
after(() => rmSync(work, { recursive: true, force: true }));

interface Service {
  readonly image: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly volumes: readonly string[];
  readonly healthcheck: { readonly test: readonly string[] };
}
const compose = parse(readFileSync(join(repository, "packaging/container/compose.yaml"), "utf8"), { merge: true }) as {
  readonly services: Readonly<Record<string, Service>>;
};
const composed = Object.entries(compose.services);

function build(name: string): string {
  const out = join(work, name);
  const args = ["scripts/image.ts", "--arch", architecture, "--compression", "none", "--out", out];
  const output = execFileSync(process.execPath, args, { cwd: repository, encoding: "utf8" });
  return join(repository, output.split(" ")[0]!);
}
const architecture = process.arch === "x64" ? "amd64" : "arm64";
let archive = "";
let image: Image;

before(() => {
  archive = build("first");
});

/** Skips the test without root, network namespaces or runc, and unpacks the image for the first one. */
function canRun(t: TestContext): boolean {
  if (!requireNamespaces(t)) return false;
  if (!["/usr/sbin/runc", "/usr/bin/runc"].some(existsSync)) {
    skipOutsideCi(t, "runc is missing: apt-get install runc");
    return false;
  }
  image ??= unpackImage(archive, join(work, "unpacked"));
  return true;
}

type Start = Partial<ContainerSpec> & Pick<ContainerSpec, "env" | "volumes">;

/** Containers on hosts of their own, with Docker's names for them. */
function machines(t: TestContext, names: readonly string[]) {
  const hosts = makeHosts(t, names.length);
  const known = names.map((name, at) => ({ name, host: hosts[at]! }));
  return async (name: string, start: Start): Promise<Container> => {
    const { host } = known.find((one) => one.name === name)!;
    const container = await Container.start(image, { name, host, names: known, ...start }, work);
    t.after(() => container.remove());
    return container;
  };
}

const etcdctl = async (container: Container, ...args: readonly string[]): Promise<string> => {
  const { stdout, stderr, exit } = await container.exec(["etcdctl", ...args]);
  assert.equal(exit, 0, `${args.join(" ")}: ${stderr}\n${container.log.tail}`);
  return stdout.trim();
};

const isHealthy = (container: Container, command: readonly string[]): Promise<true> =>
  eventually(
    "a health check succeeds",
    async () => {
      const { exit, stdout, stderr } = await container.exec(command);
      if (exit !== 0) throw new Error(`${stdout}${stderr}${container.log.tail}`);
      return true as const;
    },
    { withinMs: 60_000, everyMs: 500 },
  );

/** A directory that belongs to root, as Docker makes one for a volume. */
async function volume(name: string): Promise<string> {
  const directory = join(work, "volumes", name);
  await mkdir(directory, { recursive: true });
  return directory;
}

test("the same sources give the same image, and other tools read it", (t) => {
  const sum = (path: string) => createHash("sha256").update(readFileSync(path)).digest("hex");
  assert.equal(sum(build("second")), sum(archive));
  const { version } = JSON.parse(readFileSync(join(repository, "package.json"), "utf8"));
  for (const [, service] of composed) assert.equal(service.image, `etcd-appliance:${version}`);
  if (!existsSync("/usr/bin/skopeo")) return skipOutsideCi(t, "skopeo is missing");
  for (const transport of ["oci-archive", "docker-archive"]) {
    const text = execFileSync("skopeo", ["inspect", `${transport}:${archive}`], { encoding: "utf8" });
    const { Architecture, Labels } = JSON.parse(text);
    assert.equal(Architecture, architecture);
    assert.match(Labels["etcd-appliance.debian-packages"], /\blibc6=2\./);
  }
});

test("three containers with the settings of compose.yaml form a cluster, and keep its data", async (t) => {
  if (!canRun(t)) return;
  const start = machines(
    t,
    composed.map(([name]) => name),
  );
  const startAll = () =>
    Promise.all(
      composed.map(async ([name, { environment: env, volumes }]) => {
        const [, path = ""] = volumes[0]!.split(":");
        const source = await volume(name);
        // The last one runs as a user who may not change owners.
        const user = name === "etcd3" ? 1001 : 0;
        if (user !== 0) await chown(source, user, 0);
        return start(name, { env, volumes: { [source]: path }, user });
      }),
    );
  const [, ...healthCheck] = composed[0]![1].healthcheck.test;
  const first = await startAll();
  for (const container of first) {
    await isHealthy(container, healthCheck);
    const { stdout } = await container.exec(["stat", "-c", "%U", "/proc/1"]);
    assert.equal(stdout, "etcd\n", container.log.tail);
    assert.doesNotMatch(container.log.text, /running as root|cannot reach the server/);
  }
  assert.doesNotMatch(first[0]!.log.text, /open to other users/);
  assert.equal(await etcdctl(first[0]!, "put", "greeting", "hello"), "OK");
  assert.equal(await etcdctl(first[2]!, "get", "greeting", "--print-value-only"), "hello");
  for (const container of first) assert.equal(await container.stop(), 0, container.log.tail);

  const second = await startAll();
  for (const container of second) await isHealthy(container, healthCheck);
  assert.equal(await etcdctl(second[1]!, "get", "greeting", "--print-value-only"), "hello");

  // As the chart of Bitnami's image starts a pod whose volume was lost.
  assert.equal(await second[2]!.stop(), 0);
  await rm(await volume("etcd3"), { recursive: true });
  const env = { ...composed[2]![1].environment, ETCD_ON_K8S: "yes", ALLOW_NONE_AUTHENTICATION: "yes" };
  const volumes = { [await volume("etcd3")]: "/var/lib/etcd" };
  const again = await start("etcd3", { env, volumes });
  await isHealthy(again, healthCheck);
  const local = ["--consistency", "s", "--print-value-only"];
  assert.equal(await etcdctl(again, "get", "greeting", ...local), "hello");
});

test("podman loads the image and runs the cluster of compose.yaml", async (t) => {
  if (missingPodman !== undefined) return t.skip(missingPodman);
  if (!requireNamespaces(t)) return;
  const podman = new Podman(join(work, "podman"));
  const hosts = makeHosts(t, composed.length);
  const names = composed.map(([name], at) => ({ name, host: hosts[at]! }));
  t.after(() => podman.run("rm", "--all", "--force", "--volumes"));
  await podman.run("load", "--input", archive);
  for (const [at, [name, service]] of composed.entries()) {
    const { image, environment: env, volumes } = service;
    await podman.start({ name, image, env, volumes, names, host: hosts[at]! });
  }
  const [, ...healthCheck] = composed[0]![1].healthcheck.test;
  for (const { name } of names) {
    const isHealthy = () => podman.run("exec", name, ...healthCheck).then(() => true as const);
    await eventually("a health check succeeds", isHealthy, { withinMs: 60_000, everyMs: 500 });
  }
  await podman.run("exec", "etcd1", "etcdctl", "put", "greeting", "hello");
  const get = ["etcdctl", "get", "greeting", "--print-value-only"];
  assert.equal(await podman.run("exec", "etcd3", ...get), "hello");
  await podman.run("stop", "etcd1");
  assert.equal(await podman.run("inspect", "--format={{.State.ExitCode}}", "etcd1"), "0");
});

test("the command of upstream's tutorial works, with another user's directory and upstream's data in it", async (t) => {
  if (!canRun(t) || requireUpstream(t, "etcd") === undefined) return;
  const start = machines(t, ["s1"]);
  const upstream = await startUpstreamEtcd(t);
  const client = new EtcdClient(new URL(upstream.clientUrl).host);
  const greeting = { key: Buffer.from("greeting"), value: Buffer.from("from upstream") };
  await client.request(services["etcdserverpb.KV"].Put, etcdserverpb.PutRequest.create(greeting));
  client.close();
  await killAndWait(upstream.child, "SIGTERM");
  const directory = upstream.dataDir;
  await chown(directory, 1000, 1000);
  const asTyped = {
    env: { ETCD_CONSOLE: "true" },
    volumes: { [directory]: "/etcd-data" },
    command: [
      "/usr/local/bin/etcd",
      "--name",
      "s1",
      "--data-dir",
      "/etcd-data",
      "--listen-client-urls",
      "http://0.0.0.0:2379",
      "--advertise-client-urls",
      "http://0.0.0.0:2379",
      "--listen-peer-urls",
      "http://0.0.0.0:2380",
      "--initial-advertise-peer-urls",
      "http://0.0.0.0:2380",
      "--initial-cluster",
      "s1=http://0.0.0.0:2380",
      "--initial-cluster-token",
      "tkn",
      "--initial-cluster-state",
      "new",
      "--log-level",
      "info",
      "--logger",
      "zap",
      "--log-outputs",
      "stderr",
    ],
  };
  const member = await start("s1", asTyped);
  await isHealthy(member, ["/usr/local/bin/etcdctl", "endpoint", "health"]);
  assert.equal(await etcdctl(member, "get", "greeting", "--print-value-only"), "from upstream");
  const page = await member.exec(["wget", "-qO-", "http://127.0.0.1:2379/console/"]);
  assert.match(page.stdout, /<html/);
  await etcdctl(member, "snapshot", "save", "/etcd-data/first.db");
  assert.equal(await member.stop(), 0);

  // With a file that is not etcd's, the directory and that file keep their owners.
  await chown(directory, 1000, 1000);
  const again = await start("s1", asTyped);
  await isHealthy(again, ["etcdctl", "endpoint", "health"]);
  assert.match(again.log.text, /running as root, since user etcd could not start/);
  assert.deepEqual([statSync(directory).uid, statSync(join(directory, "first.db")).uid], [1000, 0]);
  assert.equal(await again.stop(), 0);

  const restored = await start("s1", {
    env: { ALLOW_NONE_AUTHENTICATION: "yes", ETCD_START_FROM_SNAPSHOT: "yes", ETCD_INIT_SNAPSHOT_FILENAME: "first.db" },
    volumes: { [directory]: "/init-snapshot", [await volume("restored")]: "/bitnami/etcd/data" },
  });
  await isHealthy(restored, ["/opt/bitnami/scripts/etcd/healthcheck.sh"]);
  assert.equal(await etcdctl(restored, "get", "greeting", "--print-value-only"), "from upstream");
});

test("the variables of Bitnami's image set a password, before any unauthenticated client is served", async (t) => {
  if (!canRun(t)) return;
  const names = composed.map(([name]) => name);
  const start = machines(t, names);
  const members = await Promise.all(
    composed.map(async ([name, { environment }]) => {
      const env = {
        ...environment,
        // That image ignores it, and the volume is elsewhere.
        ETCD_DATA_DIR: name === "etcd1" ? "/unused" : "",
        ETCD_ROOT_PASSWORD: "secret",
        ETCD_DISASTER_RECOVERY: "yes",
        ETCD_CFG_MAX_TXN_OPS: "7",
      };
      return start(name, { env, volumes: { [await volume(`bitnami-${name}`)]: "/bitnami/etcd" } });
    }),
  );
  for (const member of members) {
    assert.ok(await member.log.shows(/ready to serve client requests/, { from: 0 }));
    const refused = await member.exec(["etcdctl", "get", "a"]);
    assert.match(refused.stderr, /user name is empty/);
    assert.equal(await etcdctl(member, "--user", "root:secret", "put", "a", "b"), "OK");
    await isHealthy(member, ["/opt/bitnami/scripts/etcd/healthcheck.sh"]);
    assert.match(member.log.text, /ETCD_DISASTER_RECOVERY has no effect/);
    assert.match(member.log.text, /ETCD_MAX_TXN_OPS/);
    assert.doesNotMatch(member.log.text, /"secret"|unrecognized/);
  }
  assert.ok(existsSync(join(work, "volumes/bitnami-etcd1/data/member")));
});
