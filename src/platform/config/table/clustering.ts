import { durationMs } from "../values/duration.ts";
import { urlList } from "../values/etcd-url.ts";
import { featureGates } from "../values/feature-gates.ts";
import { initialCluster } from "../values/initial-cluster.ts";
import { int } from "../values/numbers.ts";
import { bool, choice, text } from "../values/texts.ts";
import { noEffectSetting, setting } from "./setting.ts";

/** Settings for bootstrapping, raft, membership changes and compatibility with other versions. */
export const clusteringSettings = {
  initialAdvertisePeerUrls: setting({
    flag: "initial-advertise-peer-urls",
    kind: urlList,
    default: "http://localhost:2380",
    emptyIsDefault: true,
    group: "clustering",
    usedBy: "members",
    help: "Peer URLs to advertise to the other members",
  }),
  advertiseClientUrls: setting({
    flag: "advertise-client-urls",
    kind: urlList,
    default: "http://localhost:2379",
    emptyIsDefault: true,
    group: "clustering",
    usedBy: "all",
    help: "Client URLs to advertise; a member needs them with listen-client-urls, and a proxy lists them as members",
  }),
  initialCluster: setting({
    flag: "initial-cluster",
    kind: initialCluster,
    default: "default=http://localhost:2380",
    group: "clustering",
    usedBy: "all",
    help: "All members at bootstrap, as name=URL; when not given, this member's name and advertised peer URLs",
  }),
  initialClusterState: setting({
    flag: "initial-cluster-state",
    kind: choice(["new", "existing"], { unknown: (given) => `unexpected clusterState ${JSON.stringify(given)}` }),
    default: "new",
    emptyIsDefault: true,
    group: "clustering",
    usedBy: "members",
    help: "Whether a member without data starts a new cluster or joins an existing one",
  }),
  initialClusterToken: setting({
    flag: "initial-cluster-token",
    kind: text,
    default: "etcd-cluster",
    group: "clustering",
    usedBy: "members",
    help: "Distinguishes clusters with the same members, as all IDs depend on it",
  }),
  strictReconfigCheck: setting({
    flag: "strict-reconfig-check",
    kind: bool,
    default: "true",
    group: "clustering",
    usedBy: "members",
    help: "Rejects membership changes that would cause quorum loss",
  }),
  preVote: setting({
    flag: "pre-vote",
    kind: bool,
    default: "true",
    group: "clustering",
    usedBy: "members",
    help: "Checks whether an election could be won before starting one, so that a returning member does not disrupt the cluster",
  }),
  maxLearners: setting({
    flag: "max-learners",
    kind: int,
    default: "1",
    group: "clustering",
    usedBy: "members",
    help: "Maximum number of learners; with upstream members, it must be the same on all members",
  }),
  raftReadTimeoutMs: setting({
    flag: "raft-read-timeout",
    kind: durationMs,
    default: "5s",
    group: "clustering",
    usedBy: "members",
    help: "Time without data after which a peer connection is closed; at least 5s",
  }),
  raftWriteTimeoutMs: setting({
    flag: "raft-write-timeout",
    kind: durationMs,
    default: "5s",
    group: "clustering",
    usedBy: "members",
    help: "Timeout for a write to a peer; at least 5s",
  }),
  downgradeCheckTimeMs: setting({
    flag: "downgrade-check-time",
    kind: durationMs,
    default: "5s",
    group: "clustering",
    usedBy: "members",
    aliases: [{ flag: "experimental-downgrade-check-time" }],
    help: "Accepted for compatibility, without effect: the leader checks a downgrade every 4 s",
  }),
  enableV2: setting({
    flag: "enable-v2",
    kind: bool,
    default: "false",
    group: "clustering",
    usedBy: "members",
    help: "Serves the v2 API, which etcd had until 3.5",
  }),
  enableV2v3: noEffectSetting(
    setting({
      flag: "experimental-enable-v2v3",
      kind: text,
      default: "",
      group: "clustering",
      usedBy: "members",
      help: "Prefix under which the v2 API is emulated in v3 keys (etcd 3.5 and older)",
    }),
    "v2 keys are stored separately from v3 keys: the v2 API does not show v3 keys, nor the v3 API v2 keys",
  ),
  v2Deprecation: setting({
    flag: "v2-deprecation",
    kind: choice(["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"], {
      otherwise: "not-yet",
    }),
    default: "not-yet",
    group: "clustering",
    usedBy: "members",
    help: "Deprecation stage of the v2 store in etcd 3.5; no effect, as the v2 store is kept",
  }),
  featureGates: setting({
    flag: "feature-gates",
    kind: featureGates,
    default: "",
    group: "clustering",
    usedBy: "members",
    help: "Feature gates of etcd 3.6 and 3.7, as Name=true or Name=false",
    noEffect: {
      part: "SetMemberLocalAddr",
      consequence: "SetMemberLocalAddr is not supported, so the system chooses the local address of peer connections",
      isRequested: (gates) => gates.SetMemberLocalAddr ?? gates.AllAlpha ?? false,
    },
  }),
};
