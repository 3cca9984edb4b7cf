import { cpSync, readFileSync, writeFileSync } from "node:fs";
import type { Host } from "./host.ts";
import { Operator } from "./operator.ts";
import { addressOf, type Site } from "./site.ts";

export interface ClusterSpec {
  readonly size: number;
  readonly isSecure?: boolean;
  readonly hasUsers?: boolean;
  /** The address of the first member, if it is special. */
  readonly firstAddress?: string;
  /** Names begin with this letter, and addresses after `offset`. */
  readonly prefix?: string;
  readonly offset?: number;
}

export const clientUrlOf = ({ settings }: Host): string => settings!.advertiseClientUrls[0]!.href;

/** Sets a cluster up with `etcdctl init`, as the manual does. Its first member leads. */
export async function createCluster(site: Site, spec: ClusterSpec): Promise<[Host, ...Host[]]> {
  const { size, isSecure = false, hasUsers = false, firstAddress, prefix = "m", offset = 0 } = spec;
  const operator = new Operator(site);
  const hosts = Array.from({ length: size }, (_, at) =>
    site.addHost(`${prefix}${at + 1}`, (at === 0 && firstAddress) || addressOf(offset + at + 1)),
  ) as [Host, ...Host[]];
  const [first, ...others] = hosts;
  const list = hosts.map(({ name, addresses }) => `${name}=${addresses[0]}`).join();
  for (const host of isSecure ? [first] : hosts) {
    const place = ["--name", host.name, "--data-dir", host.at("data"), "--token", prefix];
    await operator.must(host, [
      "init",
      "--recommended=false",
      "--cluster",
      list,
      ...place,
      ...(isSecure ? ["--tls"] : []),
    ]);
  }
  for (const host of isSecure ? others : []) {
    cpSync(first.at("ca/members", host.name), host.directory, { recursive: true });
    const text = readFileSync(host.at("etcd.conf"), "utf8");
    writeFileSync(host.at("etcd.conf"), text.replaceAll(first.directory, host.directory));
  }
  for (const host of hosts) host.start();
  await awaitHealthy(site, hosts);
  await makeLeader(site, first, hosts);
  for (const command of hasUsers ? ["user add root:secret", "user grant-role root root", "auth enable"] : []) {
    await operator.must(first, [...(isSecure ? [] : ["--endpoints", clientUrlOf(first)]), ...command.split(" ")]);
  }
  // Members accept a change of membership only when they have been connected for five seconds.
  await site.loop.sleep(6_000);
  return hosts;
}

function findLeader(hosts: readonly Host[]): Host | undefined {
  const leader = hosts.find(({ member }) => member?.raft.isLeader);
  return leader && hosts.every((host) => host.isServing && host.member!.raft.leader === leader.memberId)
    ? leader
    : undefined;
}

export async function awaitHealthy(site: Site, hosts: readonly Host[]): Promise<Host> {
  const isHealthy = await site.until(() => findLeader(hosts) !== undefined, 120_000);
  const states = hosts.map(
    ({ name, member, isServing }) => `${name} ${isServing ? "serves" : member ? "runs" : "is down"}`,
  );
  site.check(isHealthy, "all members serve, and follow one leader", states.join(", "));
  return isHealthy ? findLeader(hosts)! : new Promise(() => {});
}

export async function makeLeader(site: Site, wanted: Host, hosts: readonly Host[]): Promise<void> {
  const leader = await awaitHealthy(site, hosts);
  if (leader !== wanted) await leader.member!.moveLeader(wanted.memberId!);
  await awaitHealthy(site, hosts);
}

/** Issues the certificate for a replacement, and copies it there. */
export async function issueCertificate(site: Site, issuer: Host, host: Host): Promise<void> {
  await new Operator(site).must(issuer, ["certs", "issue", "member", `${host.name}=${host.addresses[0]}`]);
  cpSync(issuer.at("ca/members", host.name, "pki"), host.at("pki"), { recursive: true });
}
