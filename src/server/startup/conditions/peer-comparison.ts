// Compares this member's clock, release and settings with what the others report when they are probed.
import type { MemberSetup } from "../../../platform/base/index.ts";
import {
  applianceVersion,
  type Clock,
  createCondition,
  type Finding,
  formatGoDuration,
  formatHexId,
  type MonotonicMs,
} from "../../../platform/base/index.ts";
import type { Settings } from "../../../platform/config/index.ts";
import type { PeerProbe, ProbeListener } from "../../peer/index.ts";
import { isTls } from "../../process/index.ts";

const clockSkewMsMax = 2_000;
/** A member that has missed three probes is left out. */
const probeValidMs = 15_000;
/** A rejected clone dials again every five seconds. */
const cloneValidMs = 12_000;

type Sample = PeerProbe & { readonly name: string };

/**
 * Lists the release and the settings that should be equal on all members. If they differ, a client's result depends on
 * which member it calls or on which member leads. Traits are public, so of a path or a key they only say whether it is
 * set.
 */
export function listTraits(settings: Settings): ProbeListener["traits"] {
  const { mode, retention } = describeAutoCompaction(settings);
  const formatPresence = (isSet: boolean): string => (isSet ? "set" : "unset");
  return {
    release: applianceVersion,
    ETCD_QUOTA_BACKEND_BYTES: String(settings.quotaBackendBytes),
    ETCD_HEARTBEAT_INTERVAL: String(settings.heartbeatIntervalMs),
    ETCD_ELECTION_TIMEOUT: String(settings.electionTimeoutMs),
    ETCD_MAX_REQUEST_BYTES: String(settings.maxRequestBytes),
    ETCD_MAX_TXN_OPS: String(settings.maxTxnOps),
    ETCD_MAX_LEARNERS: String(settings.maxLearners),
    ETCD_AUTO_COMPACTION_MODE: mode,
    ETCD_AUTO_COMPACTION_RETENTION: retention,
    ETCD_AUTO_DISARM_QUOTA_ALARM: String(settings.autoDisarmQuotaAlarm),
    ETCD_PRE_VOTE: String(settings.preVote),
    ETCD_STRICT_RECONFIG_CHECK: String(settings.strictReconfigCheck),
    ETCD_UNSAFE_NO_FSYNC: String(settings.unsafeNoFsync),
    ETCD_ENABLE_V2: String(settings.enableV2),
    ETCD_ENABLE_GRPC_GATEWAY: String(settings.enableGrpcGateway),
    ETCD_GRPC_GATEWAY_CERT_AUTH: String(settings.grpcGatewayCertAuth),
    ETCD_AUTH_TOKEN: formatPresence(settings.authToken.startsWith("jwt")),
    ETCD_AUDIT_LOG: formatPresence(settings.auditLog !== ""),
    ETCD_LIMITS_FILE: formatPresence(settings.limitsFile !== ""),
    // Members that are moving to TLS differ in these on purpose.
    ...(settings.listenClientUrls.every(isTls) && {
      ETCD_CLIENT_CERT_AUTH: String(settings.clientCertAuth),
      ETCD_CLIENT_CRL_FILE: formatPresence(settings.clientCrlFile !== ""),
    }),
  };
}

export function describeAutoCompaction({ autoCompactionRetention: kept }: Settings): MemberSetup["autoCompaction"] {
  if (kept.kind === "revision") return { mode: "revision", retention: String(kept.revisions) };
  return { mode: "periodic", retention: kept.kind === "periodic" ? formatGoDuration(kept.periodMs) : "0" };
}

export class PeerComparison implements ProbeListener {
  readonly traits: ProbeListener["traits"];
  readonly #clock: Clock;
  readonly #probes = new Map<bigint, PeerProbe & { readonly atMs: MonotonicMs }>();
  readonly #withDeadUrl = new Set<bigint>();
  readonly #clones = new Map<bigint, { readonly address: string; readonly atMs: MonotonicMs }>();

  constructor(traits: ProbeListener["traits"], clock: Clock) {
    this.traits = traits;
    this.#clock = clock;
  }

  probed(id: bigint, probe: PeerProbe): void {
    this.#probes.set(id, { ...probe, atMs: this.#clock.monotonicMs() });
  }

  redialed(id: bigint, hasDeadUrl: boolean): void {
    if (hasDeadUrl) this.#withDeadUrl.add(id);
    else this.#withDeadUrl.delete(id);
  }

  cloned(id: bigint, address: string): void {
    this.#clones.set(id, { address, atMs: this.#clock.monotonicMs() });
  }

  list(about: string, peers: readonly { readonly id: bigint; readonly name: string }[]): Finding[] {
    const nowMs = this.#clock.monotonicMs();
    for (const [id, { atMs }] of this.#probes) if (nowMs - atMs > probeValidMs) this.#probes.delete(id);
    const samples = peers.flatMap(({ id, name }): Sample[] => {
      const probe = this.#probes.get(id);
      return probe === undefined || name === "" ? [] : [{ ...probe, name }];
    });
    const conditions: Finding[] = [];
    const dead = peers.filter(({ id, name }) => name !== "" && this.#withDeadUrl.has(id)).map(({ name }) => name);
    if (dead.length > 0) conditions.push(createCondition("peer-urls-dead", about, { peers: dead.sort() }));
    for (const [id, { address, atMs }] of this.#clones) {
      const peer = peers.find((one) => one.id === id);
      if (peer === undefined || nowMs - atMs > cloneValidMs) this.#clones.delete(id);
      else conditions.push(createCondition("member-cloned", about, { peer: peer.name || formatHexId(id), address }));
    }
    const [skewed] = findOpponents(samples, ({ aheadMs }) => Math.abs(aheadMs) > clockSkewMsMax);
    if (skewed !== undefined) {
      conditions.push(createCondition("clock-differs", about, { aheadMs: -skewed.aheadMs, peer: skewed.name }));
    }
    for (const [setting, value] of Object.entries(this.traits)) {
      const reporting = samples.filter(({ traits }) => traits[setting] !== undefined);
      const count = (one: Sample) => reporting.filter(({ traits }) => traits[setting] === one.traits[setting]).length;
      const [other] = findOpponents(reporting, ({ traits }) => traits[setting] !== value).sort(
        (a, b) => count(b) - count(a),
      );
      if (other === undefined) continue;
      const theirs = { peer: other.name, peerValue: other.traits[setting]! };
      conditions.push(
        setting === "release"
          ? createCondition("release-differs", about, { running: value, ...theirs })
          : createCondition("setting-differs", about, { setting, value, ...theirs }),
      );
    }
    return conditions;
  }
}

/**
 * Returns the members that differ from this member. It returns none if this member is in the majority, because the
 * others then report the difference themselves.
 */
function findOpponents(samples: readonly Sample[], differs: (sample: Sample) => boolean): Sample[] {
  const opponents = samples.filter(differs);
  return 2 * opponents.length > samples.length ? opponents : [];
}
