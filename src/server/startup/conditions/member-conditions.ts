import {
  afterAbout,
  applianceVersion,
  type Clock,
  type ConditionReport,
  createCondition,
  examineCertificateExpiry,
  type Finding,
  formatHexId,
  listDataConditions,
  type MemberSetup,
  type MonotonicMs,
  memberConditionCatalog,
  type RenewalObstacle,
  sortBySeverity,
} from "../../../platform/base/index.ts";
import { type EtcdMetrics, exportConditions } from "../../../platform/host/index.ts";
import type { Rejection } from "../../../platform/tls/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Member } from "../../core/index.ts";
import type { MachineFacts } from "./machine-facts.ts";
import type { PeerComparison } from "./peer-comparison.ts";

const { AlarmType } = etcdserverpb;

const pollIntervalMs = 3_000;
/** The wait for a CPU is averaged over this many polls, so that a short burst of other work does not count. */
const cpuWaitPolls = 60_000 / pollIntervalMs;
const usedPercentMax = 90;
/**
 * A disk is slow if the mean of its recent fsyncs exceeds this. The mean covers at least `fsyncsMin` fsyncs, because a
 * single slow one says little about the disk.
 */
const fsyncMsMax = 250;
const fsyncsMin = 3;
/** An idle member forgets the mean after this time. */
const fsyncValidMs = 60_000;
/** A WAL write that is pending for longer than this is reported directly, because it is not in the mean yet. */
const pendingMsMax = 2_000;

interface ConditionSources {
  readonly name: string;
  readonly member: Pick<Member, "id" | "alarms" | "header" | "raft" | "status">;
  readonly clock: Clock;
  readonly metrics: EtcdMetrics;
  readonly probes: Pick<PeerComparison, "list">;
  countClonedProxies?(): number;
  findRenewalObstacle?(): RenewalObstacle | undefined;
  listMismatches?(): Finding[];
  listRejections?(): readonly Rejection[];
  describeSetup?(): MemberSetup;
  readMachine(): Promise<MachineFacts>;
}

/** Finds what is wrong with this member. See platform/base/conditions.ts. */
export class MemberConditions {
  readonly #sources: ConditionSources;
  #machine: MachineFacts = { space: undefined, installed: applianceVersion, cpuWaitMs: undefined };
  readonly #cpuWaits: { readonly totalMs: number; readonly atMs: MonotonicMs }[] = [];
  #fsyncs = { sum: 0, count: 0, meanMs: 0, atMs: 0 as MonotonicMs };
  /** For how many polls in a row each member has been unreachable. */
  #missedPolls = new Map<bigint, number>();

  /** Polls for the life of the process. */
  constructor(sources: ConditionSources) {
    this.#sources = sources;
    exportConditions(sources.metrics, { catalog: memberConditionCatalog, list: () => this.list() });
    void this.#poll();
  }

  /** The current conditions, most severe first. */
  list(): Finding[] {
    const { name, member, probes } = this.#sources;
    const { installed } = this.#machine;
    const running = applianceVersion;
    const certificates = this.#sources.countClonedProxies?.() ?? 0;
    const reason = this.#sources.findRenewalObstacle?.();
    return sortBySeverity([
      ...listDataConditions(name, member.status.dataCondition),
      ...(this.#sources.listMismatches?.() ?? []),
      ...this.#examineDisk(),
      ...this.#examineAlarms(),
      ...this.#examineNetwork(),
      ...this.#examineCertificates(),
      ...(this.#sources.listRejections?.() ?? []).map((one) => createCondition("certificate-rejected", name, one)),
      ...(reason === undefined ? [] : [createCondition("renewal-blocked", name, { reason })]),
      ...probes.list(name, member.status.peers),
      ...(certificates === 0 ? [] : [createCondition("proxies-cloned", name, { certificates })]),
      ...(installed === running ? [] : [createCondition("restart-pending", name, { running, installed })]),
    ]);
  }

  report(): ConditionReport {
    const { member } = this.#sources;
    const members = member.status.peers.map(({ id, name, clientUrls, isLearner }) => ({
      id: formatHexId(id),
      name,
      clientUrls,
      isLearner,
    }));
    const { backupAtMs } = this.#machine;
    const setup = this.#sources.describeSetup?.();
    const memberId = formatHexId(member.id);
    return {
      role: "member",
      memberId,
      members,
      conditions: this.list(),
      ...(setup && { setup }),
      ...(backupAtMs && { backupAtMs }),
    };
  }

  async #poll(): Promise<void> {
    const { member, clock, metrics, readMachine } = this.#sources;
    const { sum, count } = metrics.etcd_disk_wal_fsync_duration_seconds;
    const before = this.#fsyncs;
    if (count - before.count >= fsyncsMin) {
      const meanMs = (1_000 * (sum - before.sum)) / (count - before.count);
      this.#fsyncs = { sum, count, meanMs, atMs: clock.monotonicMs() };
    }
    const missing = member.status.peers.filter((peer) => peer.id !== member.id && !peer.isReachable && !peer.isFormer);
    this.#missedPolls = new Map(missing.map(({ id }) => [id, (this.#missedPolls.get(id) ?? 0) + 1]));
    this.#machine = await readMachine();
    this.#measureCpuWait();
    afterAbout(clock, pollIntervalMs, () => void this.#poll());
  }

  #measureCpuWait(): void {
    const { clock, metrics } = this.#sources;
    const totalMs = this.#machine.cpuWaitMs;
    const atMs = clock.monotonicMs();
    if (totalMs === undefined || this.#cpuWaits.push({ totalMs, atMs }) <= cpuWaitPolls) return;
    const oldest = this.#cpuWaits.shift()!;
    metrics.etcd_server_cpu_wait_ratio.set((totalMs - oldest.totalMs) / (atMs - oldest.atMs));
  }

  #examineDisk(): Finding[] {
    const { name, member, clock } = this.#sources;
    if (member.status.diskFault !== undefined) return [createCondition("disk-full", name)];
    const { space } = this.#machine;
    const nowMs = clock.monotonicMs();
    const pendingMs = nowMs - (member.status.writingSinceMs ?? nowMs);
    const meanMs = nowMs - this.#fsyncs.atMs > fsyncValidMs ? 0 : this.#fsyncs.meanMs;
    const fsyncMs = Math.round(pendingMs > pendingMsMax ? pendingMs : meanMs);
    return [
      ...(space && space.usedPercent >= usedPercentMax ? [createCondition("disk-nearly-full", name, space)] : []),
      ...(fsyncMs > fsyncMsMax ? [createCondition("disk-slow", name, { fsyncMs })] : []),
    ];
  }

  #examineAlarms(): Finding[] {
    const { name, member } = this.#sources;
    return member.alarms.replicated().flatMap(({ alarm, memberId: id }) => {
      const memberId = formatHexId(id);
      const who = {
        memberId,
        member: id === 0n ? null : member.status.peers.find((one) => one.id === id)?.name || memberId,
      };
      if (alarm === AlarmType.CORRUPT) return [createCondition("alarm-corrupt", name, who)];
      const { revision } = member.header();
      return alarm === AlarmType.NOSPACE ? [createCondition("alarm-nospace", name, { ...who, revision })] : [];
    });
  }

  #examineNetwork(): Finding[] {
    const { name, member } = this.#sources;
    // Only an outside observer can tell an isolated member from a lost quorum.
    if (member.raft.leader === 0n) return [createCondition("server-no-leader", name, { isIsolated: false })];
    const peers = member.status.peers
      .filter((peer) => peer.name !== "" && !peer.isReachable && (this.#missedPolls.get(peer.id) ?? 0) > 1)
      .map((peer) => peer.name);
    return peers.length === 0 ? [] : [createCondition("peers-unreachable", name, { peers: peers.sort() })];
  }

  /** A certificate that several settings name is reported once. One that ends with its CA is reported as the CA. */
  #examineCertificates(): Finding[] {
    const { name, clock, metrics } = this.#sources;
    const settings = new Map<number, string>();
    for (const { values, child } of metrics.etcd_server_certificate_expiry_timestamp_seconds.series()) {
      const [setting, other] = [values[0]!, settings.get(child.value)];
      if (setting.includes("-crl-")) continue;
      if (other === undefined || (isCaSetting(setting) && !isCaSetting(other))) settings.set(child.value, setting);
    }
    const now = new Date(clock.wallMs());
    return [...settings]
      .map(([end, setting]) =>
        examineCertificateExpiry(name, {
          end: new Date(end * 1_000),
          now,
          setting,
          holder: name,
          isCa: isCaSetting(setting),
        }),
      )
      .filter(({ severity }) => severity !== "fine");
  }
}

function isCaSetting(setting: string): boolean {
  return setting.endsWith("-ca-file");
}
