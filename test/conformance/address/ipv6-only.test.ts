// A cluster with TLS and all three proxies, on a machine whose only IPv4 address is 127.0.0.1. The machine is a network
// namespace with its own hosts file, so all ports are free.
// @weight core
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import {
  deleteLeftovers,
  deleteNamespaces,
  inNamespace,
  ip,
  requireNamespaces,
} from "../../support/cluster/network/ip.ts";
import { runCommand } from "../../support/command.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

/** The names that the wildcard certificate matches are never the first ones of their addresses. */
const hosts = `127.0.0.1 localhost
::1 localhost
fd00::1 m1 m1.etcd.test
fd00::2 m2
fd00::2 m2.etcd.test
fd00::3 m3 m3.etcd.test
`;

async function createMachine(t: TestContext, directory: string) {
  const [namespace, hostsFile] = [`etcd-ipv6-${process.pid}`, join(directory, "hosts")];
  deleteLeftovers("etcd-ipv6");
  ip([`netns add ${namespace}`]);
  t.after(() => deleteNamespaces([namespace]));
  ip(["link set lo up", ...[1, 2, 3, 4].map((n) => `address add fd00::${n}/128 dev lo nodad`)], namespace);
  await writeFile(hostsFile, hosts);
  // The program gets a mount namespace too.
  const launcher = [
    ...inNamespace(namespace),
    "sh",
    "-c",
    'mount --bind "$0" /etc/hosts && NO_PROXY="*" exec "$@"',
    hostsFile,
  ];
  const servers: EtcdProcess[] = [];
  t.after(() => Promise.all(servers.map((server) => server.kill())));
  const start = (...args: readonly string[]) =>
    servers.push(new EtcdProcess([...launcher, ...ownCommand("etcd"), ...args]));
  /** Repeats a program until it succeeds, as the servers may still be starting. */
  const run = (...command: readonly string[]) =>
    eventually(
      command.join(" "),
      async () => {
        const { exit, stdout, stderr } = await runCommand(launcher[0]!, [...launcher.slice(1), ...command]);
        assert.equal(exit, 0, [stderr, ...servers.map(({ log }) => log.tail)].join("\n"));
        return stdout;
      },
      { withinMs: 90_000 },
    );
  return { start, run };
}

test("members and proxies work with only IPv6, however their addresses are written", async (t) => {
  if (!requireNamespaces(t)) return;
  const directory = await temporaryDirectory(t);
  const { start, run } = await createMachine(t, directory);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const { cert, key } = await ca.issue("peer", { dns: ["*.etcd.test"] });
  for (const n of [1, 2, 3]) {
    start(
      ...[`--name=m${n}`, `--data-dir=${directory}/m${n}`, "--election-timeout=2000"],
      `--listen-client-urls=http://[fd00::${n}]:2379,http://localhost:${n}2379`,
      `--advertise-client-urls=http://[fd00::0${n}]:2379`,
      `--listen-peer-urls=https://[fd00::${n}]:2380`,
      `--initial-advertise-peer-urls=https://[FD00:0::00${n}]:2380`,
      `--initial-cluster=${[1, 2, 3].map((other) => `m${other}=https://m${other}.etcd.test:2380`)}`,
      ...[`--peer-cert-file=${cert}`, `--peer-key-file=${key}`, `--peer-trusted-ca-file=${ca.caFile}`],
    );
  }
  const etcdctl = (endpoint: string, ...args: readonly string[]) =>
    run(...ownCommand("etcdctl"), `--endpoints=${endpoint}`, ...args);
  const health = await etcdctl("localhost:12379", "endpoint", "health", "--cluster");
  assert.equal(health.match(/is healthy/g)?.length, 3);
  start(
    "--proxy=on",
    `--data-dir=${directory}/proxy`,
    "--proxy-endpoints=http://localhost:12379",
    "--listen-client-urls=http://[fd00::4]:2379",
  );
  start("gateway", "start", "--endpoints=localhost:22379", "--listen-addr=[fd00::4]:23790");
  start("grpc-proxy", "start", "--endpoints=localhost:32379", "--listen-addr=[fd00::4]:23791");
  for (const proxy of ["[fd00::4]:2379", "[fd00::4]:23790", "[fd00::4]:23791"]) {
    await etcdctl(proxy, "put", "through", proxy);
    assert.equal(await etcdctl(":12379", "get", "through"), `through\n${proxy}\n`);
  }
  // Streams and plain HTTP have connections of their own.
  for (const endpoint of ["localhost:12379", "[fd00::4]:2379"]) await etcdctl(endpoint, "lock", "name", "true");
  const script = 'fetch("http://[fd00::4]:2379/version").then((response) => response.text()).then(console.log)';
  assert.match(await run(process.execPath, "-e", script), /etcdserver/);
});
