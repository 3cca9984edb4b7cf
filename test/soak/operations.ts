// What an operator does to a site, for the soak test and the ageing test.
import assert from "node:assert/strict";
import type { X509Certificate } from "node:crypto";
import { snapshotAttemptsMax } from "../../src/admin/backup/limits.ts";
import type { Site } from "../lifecycle/site.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { EtcdProcess } from "../support/etcd-process.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";

export async function moveLeader({ members }: Site, target: Host): Promise<void> {
  const endpoints = members.flatMap(({ isRunning, clientUrl }) => (isRunning ? [clientUrl] : [])).join();
  const move = async (): Promise<boolean> => {
    const { stdout } = await target.tryCtl(["member", "list"]);
    const id = new RegExp(`^(\\w+), started, ${target.name}`, "m").exec(stdout)?.[1];
    return id !== undefined && (await target.tryCtl(["--endpoints", endpoints, "move-leader", id])).exit === 0;
  };
  await eventually(`${target.name} leads`, move, hangTimeout);
}

function listBackupSettings(host: Host): Record<string, string> {
  return {
    ETCD_BACKUP_MEMBER_FILE: host.at("etcd.conf"),
    ETCD_BACKUP_DIRECTORY: host.at("backups"),
    ETCD_BACKUP_CONTINUOUS: "yes",
    ETCD_BACKUP_KEEP: "2",
  };
}

/**
 * A compaction during the download makes the command take another snapshot, so the timeout covers every attempt.
 * @returns the command's warnings
 */
export async function backUp(host: Host): Promise<string> {
  const timeoutMs = snapshotAttemptsMax * hangTimeout.withinMs;
  const { exit, stderr } = await host.tryCtl(["backup"], listBackupSettings(host), timeoutMs);
  assert.equal(exit, 0, stderr);
  return stderr;
}

/** Records on the first member's machine. */
export function startRecorder(site: Site): EtcdProcess {
  const env = { ...process.env, ...site.members[0]!.env, ...listBackupSettings(site.members[0]!) };
  return new EtcdProcess([...site.command("etcdctl"), "backup", "--follow"], { env });
}

export function listCertificates({ members, proxy }: Site): X509Certificate[] {
  return [...members.map((host) => host.certificate(`${host.name}.crt`)!), proxy.certificate("p1-proxy.pem")!];
}
