// Rows of the matrix: faults of one member.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { globSync, readFileSync, renameSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { applianceVersion } from "../../src/platform/base/index.ts";
import { issueCertificate, parseSans, type SubjectParts } from "../../src/platform/tls/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { damageBackend, divergeBackend } from "../support/data-faults.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import type { Fault, Role } from "./check-fault.ts";
import type { FaultSite } from "./fault-site.ts";

const restart = /systemctl restart etcd/;
const missed = ["EtcdPeerUnreachable m1", "EtcdPeerUnreachable m2"];
const avoided = /^proxy to 2 of 3 members/;

export function listOutages({ m3 }: FaultSite): Fault[] {
  const status = { m1: /WARNING: cannot reach m3/, p1: avoided };
  const silent = {
    machine: m3,
    dependsOnRole: true,
    findings: ["server-unreachable m3"],
    alerts: ["EtcdMemberDown m3", ...missed],
    status,
  };
  return [
    { ...silent, name: "is down", inject: () => m3.host.kill(), remedy: [/systemctl start etcd/] },
    { ...silent, name: "is paused", inject: () => m3.host.signal("SIGSTOP"), remedy: [restart] },
    {
      ...silent,
      name: "is isolated",
      inject: () => m3.setFaults({ blockedPort: m3.host.ports.peer }),
      findings: ["server-no-leader m3"],
      alerts: ["EtcdNoLeader m3", "EtcdUnhealthy m3", ...missed],
      status: { ...status, m3: /^no leader, waiting for a quorum: needs m1 .* or m2 / },
      remedy: [{ says: /restore the network/, run: () => m3.setFaults({}) }],
    },
  ];
}

export function listDiskFaults(site: FaultSite): Fault[] {
  const { m3, disk } = site;
  const place = { machine: m3, dependsOnRole: true };
  const ballast = join(disk.path, "ballast");
  return [
    {
      ...place,
      name: "has a slow disk",
      inject: () => m3.setFaults({ diskDelayMs: 400 }),
      findings: ["disk-slow m3"],
      alerts: ["EtcdDiskSlow m3"],
      status: { m3: /WARNING: its disk is slow/, p1: avoided },
      remedy: [{ says: /stop other heavy I\/O/, run: () => m3.setFaults({}) }],
    },
    {
      ...place,
      name: "has a nearly full disk",
      inject() {
        const { blocks, bavail, bsize } = statfsSync(disk.path);
        writeFileSync(ballast, Buffer.alloc(Math.floor(bavail - 0.05 * blocks) * bsize));
      },
      findings: ["disk-nearly-full m3"],
      alerts: ["EtcdDiskNearlyFull m3"],
      status: { m3: /WARNING: its disk is 9\d% full/, p1: /3 of 3/ },
      remedy: [{ says: /free space/, run: () => rmSync(ballast) }],
    },
    {
      ...place,
      name: "has a full disk",
      async inject() {
        disk.fill();
        const hasNoticed = async () => m3.status.includes("disk is full") || site.putMegabyte().then(() => false);
        await eventually("the preallocated space is used up", hasNoticed, { everyMs: 400 });
      },
      findings: ["disk-full m3"],
      alerts: ["EtcdDiskFull m3", "EtcdUnhealthy m3"],
      status: { m3: /^PROBLEM: its disk is full/, m1: /^(leader|follower), leader m[12], revision/, p1: avoided },
      remedy: [{ says: /free space/, run: () => disk.empty() }],
    },
  ];
}

export function listDifferences(site: FaultSite): Fault[] {
  const { m3 } = site;
  const place = { machine: m3, dependsOnRole: true };
  const restartAs = async (role: Role): Promise<void> => {
    await m3.restart();
    await site.moveLeader(role === "leader" ? m3 : site.m1);
  };
  return [
    {
      ...place,
      name: "has a wrong clock",
      inject: () => m3.setClock(3_600_000),
      findings: ["clock-differs m3", "clock-skew cluster"],
      alerts: ["EtcdClockDiffers m3"],
      status: { m3: /WARNING: its clock is 3[56]\d\d s ahead/ },
      remedy: [/timedatectl set-ntp true/],
    },
    {
      ...place,
      name: "has an expiring certificate",
      inject: () => m3.run("etcdctl certs renew m3 --days 10"),
      findings: ["certificate-expiring m3"],
      // The identity of etcdctl on that machine is renewed with it.
      optional: /^certificate-expiring etcdctl/,
      alerts: ["EtcdCertificateEndsSoon m3"],
      status: { m3: /WARNING: the certificate expires in (9|10) days/ },
      remedy: [/etcdctl certs renew \w+/],
    },
    {
      ...place,
      name: "has a certificate without clientAuth",
      inject: () => reissue(m3.host, ["serverAuth"]),
      findings: ["certificate-rejected m3"],
      // It notices that it cannot open new connections.
      optional: /^(peer-urls-dead|EtcdPeerUnreachable) m3/,
      alerts: ["EtcdCertificateRejected m3"],
      status: { m3: /WARNING: new connections will reject the certificate in --peer-cert-file/ },
      remedy: [{ says: /replace the certificate/, run: () => reissue(m3.host, ["serverAuth", "clientAuth"]) }],
    },
    {
      ...place,
      name: "has another setting",
      inject: (role) => m3.run("set ETCD_MAX_TXN_OPS=64").then(() => restartAs(role)),
      findings: ["setting-differs m3"],
      alerts: ["EtcdMembersDiffer m3"],
      status: { m3: /WARNING: ETCD_MAX_TXN_OPS is 64, but 128 on m[12]/ },
      remedy: [/set \w+=\w+/, restart],
    },
    {
      ...place,
      name: "does not run the installed release",
      async inject(role) {
        m3.install("0.9.9");
        await restartAs(role);
        m3.install(applianceVersion);
      },
      findings: ["restart-pending m3", "release-differs m3", "versions-mixed cluster"],
      alerts: ["EtcdRestartPending m3", "EtcdMembersDiffer m3"],
      status: { m3: /WARNING: runs release 0.9.9, but m[12] runs .* is installed/ },
      remedy: [restart],
    },
  ];
}

/** Automatic repair is off, as it would end these faults before anybody sees them. */
export function listDataFaults(site: FaultSite): Fault[] {
  const { m1, m2, m3 } = site;
  const settings = { ETCD_AUTO_REPAIR: "false", ETCD_DATA_CHECK_INTERVAL: "1s" };
  return [
    {
      name: "has damaged data",
      machine: m3,
      dependsOnRole: true,
      async inject(role) {
        Object.assign(m3.settings, settings);
        await m3.restart();
        await site.moveLeader(role === "leader" ? m3 : m1);
        damageBackend(m3.host.at("data"));
      },
      findings: ["data-damaged m3"],
      alerts: ["EtcdDataNotIntact m3"],
      status: { m3: /^PROBLEM: its data is damaged/, p1: avoided },
      remedy: [restart],
    },
    {
      // Only a stopped member's data can be changed, so it returns as a follower.
      name: "a member's data has diverged",
      machine: m2,
      dependsOnRole: false,
      async inject() {
        await m2.host.stop();
        await divergeBackend(m2.host.at("data"));
        Object.assign(m2.settings, settings);
        m2.start();
        await eventually("it has compared its data", async () => m2.status.startsWith("NOT SERVING"));
      },
      findings: ["data-diverged m2"],
      alerts: ["EtcdDataNotIntact m2", "EtcdPeerUnreachable m1", "EtcdPeerUnreachable m3"],
      status: { m2: /^NOT SERVING: .*ETCD_AUTO_REPAIR=true/, m1: /cannot reach m2/, p1: avoided },
      remedy: [
        /set ETCD_AUTO_REPAIR=true/,
        {
          says: restart,
          async run(command) {
            await m2.run(command);
            // The repair keeps a diverged backend, and warns until the operator deletes it.
            await eventually("it has kept its backend", async () => m2.status.includes("has kept"), hangTimeout);
            for (const path of globSync(m2.host.at("data/member/store.kept-*"))) rmSync(path, { recursive: true });
          },
        },
      ],
    },
  ];
}

/** Replaces the member's certificate by one that differs only in its serial number and its usages. */
async function reissue(host: Host, usages: readonly ("serverAuth" | "clientAuth")[]): Promise<void> {
  const { signing } = JSON.parse(readFileSync(host.at("pki/authority.json"), "utf8"));
  const parseSubject = ({ subject }: X509Certificate) =>
    subject.split("\n").map((part) => part.split("=")) as unknown as SubjectParts;
  const old = host.certificate(`${host.name}.crt`)!;
  const { dns, ip } = parseSans(old);
  const kept = { subject: parseSubject(old), from: old.validFromDate, to: old.validToDate, publicKey: old.publicKey };
  const issuer = {
    subject: parseSubject(new X509Certificate(signing.certificate)),
    privateKey: createPrivateKey(signing.key),
  };
  writeFileSync(
    host.at("reissued"),
    String(await issueCertificate({ ...kept, hosts: [...dns, ...ip], usages }, issuer)),
  );
  renameSync(host.at("reissued"), host.at("pki", `${host.name}.crt`));
}
