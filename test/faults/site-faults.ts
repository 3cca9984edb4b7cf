// Rows of the matrix: faults of the whole cluster, its proxy and its backups.
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { dayMs } from "../lifecycle/site.ts";
import type { Fault } from "./check-fault.ts";
import type { FaultSite } from "./fault-site.ts";
import { quotaBytes } from "./machine.ts";

const { AlarmAction, AlarmRequest, AlarmType } = etcdserverpb;
const { Alarm } = services["etcdserverpb.Maintenance"];

const onAll = (what: string): string[] => ["m1", "m2", "m3"].map((name) => `${what} ${name}`);

export function listClusterFaults(site: FaultSite): Fault[] {
  const { m1, m2, m3, proxy } = site;
  const outage = { machine: m1, dependsOnRole: false, isOutage: true };
  const corrupt = AlarmRequest.create({ action: AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT });
  return [
    {
      ...outage,
      name: "the quorum is lost",
      inject: () => Promise.all([m2.host.kill(), m3.host.kill()]),
      findings: ["quorum-lost cluster", "server-no-leader m1", "server-unreachable m2", "server-unreachable m3"],
      alerts: [
        "EtcdInsufficientMembers etcd",
        "EtcdMemberDown m2",
        "EtcdMemberDown m3",
        "EtcdNoLeader m1",
        "EtcdUnhealthy m1",
        "EtcdProxyWithoutCluster p1",
      ],
      status: { m1: /needs m2 \(not running\) or m3 \(not running\)/, p1: /no member .* has a leader/ },
      remedy: [{ says: /systemctl start etcd/, run: (text) => Promise.all([m2.run(text), m3.run(text)]) }],
    },
    {
      ...outage,
      name: "the quota is exceeded",
      inject: () =>
        assert.rejects(async () => {
          for (let bytes = 0; bytes < 2 * quotaBytes; bytes += 2 ** 20) await site.putMegabyte();
        }, /database space exceeded/),
      findings: ["alarm-nospace cluster", ...onAll("database-near-quota")],
      alerts: [...onAll("EtcdQuotaExceeded"), ...onAll("EtcdSpaceRunsOut")],
      status: { m2: /^PROBLEM: the database of m\d has reached its quota/ },
      remedy: [/etcdctl compaction --physical \w+/, /etcdctl defrag --cluster/, /etcdctl alarm disarm/],
    },
    {
      ...outage,
      name: "a CORRUPT alarm names no member",
      inject: () => site.withClient(m1, (client) => client.unary(Alarm, corrupt)),
      findings: ["alarm-corrupt cluster"],
      alerts: [...onAll("EtcdCorruptAlarm"), ...onAll("EtcdUnhealthy")],
      status: { m2: /^PROBLEM: a CORRUPT alarm is raised: the cluster rejects writes/ },
      remedy: [/(?<=all members have the same data. run )etcdctl alarm disarm/],
    },
    {
      ...outage,
      name: "a proxy cannot reach its cluster",
      machine: proxy,
      inject: () => proxy.setFaults({ blockedPort: m1.host.ports.client }),
      findings: [`proxy-no-members ${site.proxyUrl}`, "quorum-unknown cluster"],
      alerts: ["EtcdProxyWithoutCluster p1"],
      status: { p1: /no member can be reached/ },
      remedy: [{ says: /restore the network/, run: () => proxy.setFaults({}) }],
    },
  ];
}

export function listBackupFaults(site: FaultSite): Fault[] {
  const place = { machine: site.m1, dependsOnRole: false, status: {} };
  const marker = site.m1.host.at("bucket-fails");
  const run = async () => assert.equal((await site.backUp()).exit, 0);
  const backUp = { says: /systemctl start etcd-backup/, run };
  return [
    {
      ...place,
      name: "the backup is stale",
      inject: () => site.undoBackups(),
      findings: ["backup-stale backups"],
      alerts: ["EtcdBackupOld m1"],
      remedy: [backUp],
    },
    {
      ...place,
      name: "the bucket fails",
      async inject() {
        writeFileSync(marker, "");
        // This is what `systemctl status etcd-backup` shows.
        const { exit, stderr } = await site.backUp();
        assert.notEqual(exit, 0);
        assert.match(stderr, /access denied/);
      },
      findings: ["backup-copy-failed backups"],
      alerts: ["EtcdBackupFails m1", "EtcdBackupNotCopied m1"],
      remedy: [{ says: /check the bucket/, run: () => rmSync(marker) }, backUp],
    },
    {
      ...place,
      name: "the backup is dated in the future",
      async inject() {
        const clock = site.m1.host.at("wrong-clock");
        writeFileSync(clock, String(30 * dayMs));
        assert.equal((await site.backUp({ TEST_CLOCK_FILE: clock })).exit, 0);
      },
      findings: ["backup-future backups"],
      alerts: ["EtcdBackupInFuture m1"],
      remedy: [backUp],
    },
  ];
}
