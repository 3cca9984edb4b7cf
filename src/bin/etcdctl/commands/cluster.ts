import type { Command, Flag } from "../../../platform/cli/index.ts";
import { snapshotRestore } from "../../etcdutl/index.ts";
import { backupFlags, backupModeFlags } from "../backup-flags.ts";
import { clusterFlag, consistencyFlag, globalFlags } from "../global-flags.ts";
import { caFlag, offlineCaFlag, stepFlags } from "./operations.ts";

export const member: Command = {
  name: "member",
  operands: "<subcommand>",
  short: "Membership related commands",
  commands: [
    {
      name: "add",
      operands: "<memberName> [options]",
      short: "Adds a member into the cluster",
      flags: [
        { name: "peer-urls", kind: "string", help: "comma separated peer URLs for the new member." },
        { name: "learner", kind: "bool", help: "indicates if the new member is raft learner" },
      ],
      load: async () => (await import("../member.ts")).addMember,
    },
    {
      name: "remove",
      operands: "<memberID>",
      short: "Removes a member from the cluster",
      load: async () => (await import("../member.ts")).removeMember,
    },
    {
      name: "update",
      operands: "<memberID> [options]",
      short: "Updates a member in the cluster",
      flags: [{ name: "peer-urls", kind: "string", help: "comma separated peer URLs for the updated member." }],
      load: async () => (await import("../member.ts")).updateMember,
    },
    {
      name: "list",
      short: "Lists all members in the cluster",
      long: `When --write-out is set to simple, this command prints out comma-separated member lists for each endpoint.
The items in the lists are ID, Status, Name, Peer Addrs, Client Addrs, Is Learner.
`,
      flags: [consistencyFlag],
      load: async () => (await import("../member.ts")).listMembers,
    },
    {
      name: "promote",
      operands: "<memberID>",
      short: "Promotes a non-voting member in the cluster",
      long: "Promotes a non-voting learner member to a voting one in the cluster.\n",
      load: async () => (await import("../member.ts")).promoteMember,
    },
  ],
};

export const endpoint: Command = {
  name: "endpoint",
  operands: "<subcommand>",
  short: "Endpoint related commands",
  sharedFlags: [clusterFlag],
  commands: [
    {
      name: "health",
      short: "Checks the healthiness of endpoints specified in `--endpoints` flag",
      load: async () => (await import("../endpoint.ts")).health,
    },
    {
      name: "status",
      short: "Prints out the status of endpoints specified in `--endpoints` flag",
      long: `When --write-out is set to simple, this command prints out comma-separated status lists for each endpoint.
The items in the lists are endpoint, ID, version, db size, is leader, is learner, raft term, raft index, raft applied index, errors.
`,
      flags: [{ name: "wide", kind: "bool", help: "add the columns of etcdctl 3.6, such as in use and quota" }],
      load: async () => (await import("../endpoint.ts")).status,
    },
    {
      name: "hashkv",
      short: "Prints the KV history hash for each endpoint in --endpoints",
      flags: [{ name: "rev", kind: "int", help: "maximum revision to hash (default: all revisions)" }],
      load: async () => (await import("../endpoint.ts")).hashKv,
    },
  ],
};

export const alarm: Command = {
  name: "alarm",
  operands: "<subcommand>",
  short: "Alarm related commands",
  commands: [
    { name: "disarm", short: "Disarms all alarms", load: async () => (await import("../alarm.ts")).disarmAlarms },
    { name: "list", short: "Lists all alarms", load: async () => (await import("../alarm.ts")).showAlarms },
  ],
};

export const defrag: Command = {
  name: "defrag",
  short: "Defragments the storage of the etcd members with given endpoints",
  flags: [
    {
      name: "data-dir",
      kind: "string",
      help: "Optional. If present, defragments a data directory not in use by etcd.",
    },
  ],
  sharedFlags: [clusterFlag],
  load: async () => (await import("../maintenance.ts")).defragment,
};

export const moveLeader: Command = {
  name: "move-leader",
  operands: "<transferee-member-id>",
  short: "Transfers leadership to another etcd cluster member.",
  load: async () => (await import("../maintenance.ts")).moveLeader,
};

export const downgrade: Command = {
  name: "downgrade",
  operands: "<TARGET_VERSION>",
  short: "Downgrade related commands",
  commands: [
    {
      name: "validate",
      operands: "<TARGET_VERSION>",
      short: "Validate downgrade capability before starting downgrade",
      load: async () => (await import("../maintenance.ts")).validateDowngrade,
    },
    {
      name: "enable",
      operands: "<TARGET_VERSION>",
      short: "Start a downgrade action to cluster",
      load: async () => (await import("../maintenance.ts")).enableDowngrade,
    },
    {
      name: "cancel",
      short: "Cancel the ongoing downgrade action to cluster",
      load: async () => (await import("../maintenance.ts")).cancelDowngrade,
    },
  ],
};

/** `snapshot restore` runs etcdutl's code, so it has etcdutl's flags, except those that are global in etcdctl. */
const restoreFlags = (snapshotRestore.flags ?? []).filter(
  ({ name }) => !globalFlags.some((flag) => flag.name === name),
);

export const snapshot: Command = {
  name: "snapshot",
  operands: "<subcommand>",
  short: "Manages etcd node snapshots",
  commands: [
    {
      name: "save",
      operands: "<filename>",
      short: "Stores an etcd node backend snapshot to a given file",
      load: async () => (await import("../snapshot.ts")).saveSnapshot,
    },
    {
      name: "restore",
      operands: "<filename> [options]",
      short: "Restores an etcd member snapshot to an etcd directory",
      long: "Moved to `etcdutl snapshot restore ...`\n",
      flags: restoreFlags,
      load: async () => (await import("../snapshot.ts")).restoreSnapshot,
    },
    {
      name: "status",
      operands: "<filename>",
      short: "[deprecated] Gets backend snapshot status of a given file",
      long: `When --write-out is set to simple, this command prints out comma-separated status lists for each endpoint.
The items in the lists are hash, revision, total keys, total size.

Moved to 'etcdutl snapshot status ...'
`,
      load: async () => (await import("../snapshot.ts")).showSnapshotStatus,
    },
  ],
};

export const backup: Command = {
  name: "backup",
  isOwn: true,
  operands: "[options]",
  short: "Saves a snapshot, verifies it with a test restore, and removes old ones",
  long: `Saves a snapshot from the first endpoint that responds, restores it to a temporary directory, and compares the result with
the snapshot. Only then is the file renamed to its final name, and backups beyond --keep or older than --keep-for are removed.
If that fails, nothing is removed and the exit code is 1. It is also 1 if the copy fails. Until a copy succeeds, only one
backup a day counts towards --keep. etcd-backup.service runs this command.

Each setting also has a variable, such as ETCD_BACKUP_KEEP_FOR for --keep-for. The default for --endpoints is
ETCD_ADVERTISE_CLIENT_URLS. If no endpoint has a quorum, the other members that earlier runs have seen are tried.
`,
  flags: [...backupFlags, ...backupModeFlags],
  load: async () => (await import("../backup.ts")).backup,
};

const loadChoices = ["s", "small", "m", "medium", "l", "large", "xl", "xLarge"];

const afterwards: readonly Flag[] = [
  { name: "auto-compact", kind: "bool", help: "Compact storage with last revision after test is finished." },
  { name: "auto-defrag", kind: "bool", help: "Defragment storage after test is finished." },
];

export const check: Command = {
  name: "check",
  operands: "<subcommand>",
  short: "commands for checking properties of the etcd cluster",
  commands: [
    {
      name: "perf",
      operands: "[options]",
      short: "Check the performance of the etcd cluster",
      flags: [
        {
          name: "load",
          kind: "string",
          initial: "s",
          help: "The performance check's workload model. Accepted workloads: s(small), m(medium), l(large), xl(xLarge)",
          choices: loadChoices,
        },
        {
          name: "prefix",
          kind: "string",
          initial: "/etcdctl-check-perf/",
          help: "The prefix for writing the performance check's keys.",
        },
        ...afterwards,
      ],
      load: async () => (await import("../check.ts")).checkPerformance,
    },
    {
      name: "datascale",
      operands: "[options]",
      short: "Check the memory usage of holding data for different workloads on a given server endpoint.",
      long: "If no endpoint is provided, localhost will be used. If multiple endpoints are provided, first endpoint will be used.",
      flags: [
        {
          name: "load",
          kind: "string",
          initial: "s",
          help: "The datascale check's workload model. Accepted workloads: s(small), m(medium), l(large), xl(xLarge)",
          choices: loadChoices,
        },
        {
          name: "prefix",
          kind: "string",
          initial: "/etcdctl-check-datascale/",
          help: "The prefix for writing the datascale check's keys.",
        },
        ...afterwards,
      ],
      load: async () => (await import("../check.ts")).checkDataScale,
    },
  ],
};

export const doctor: Command = {
  name: "doctor",
  isOwn: true,
  operands: "[options]",
  short: "Checks a cluster and suggests fixes for problems",
  long: `Checks members, quorum, versions, alarms, space, disks, clocks, certificates and backups. Changes nothing.
The exit code is 1 if there is a problem; notes and warnings do not affect it.
`,
  flags: [
    clusterFlag,
    {
      name: "file",
      kind: "string",
      initial: "/etc/etcd/etcd.conf",
      help: "settings file of this machine's member or proxy",
    },
    {
      name: "backup",
      kind: "string",
      help: "a snapshot file or a directory of them, to check their age (default: the directory of etcd-backup.service)",
    },
  ],
  load: async () => (await import("../doctor.ts")).doctor,
};

export const init: Command = {
  name: "init",
  isOwn: true,
  operands: "[options] [VARIABLE=VALUE]...",
  short: "Writes the settings file of a single member, a new cluster, a joining member, or a proxy",
  long: `Writes a settings file with every setting and its comment, checks it like etcd --check-config, and prints the next steps.
Without --single, --cluster, --join or --proxy it prompts at the terminal. --force replaces an edited file and keeps a timestamped copy.
Operands such as ETCD_ENABLE_V2=true add settings. In a URL, {address} stands for the machine's address.
A new cluster or single member gets ETCD_READABLE_JOURNAL=true and ETCD_AUTO_COMPACTION_RETENTION=24h, and every new member a daily backup.
A new proxy gets ETCD_READABLE_JOURNAL=true, and its own URL as ETCD_ADVERTISE_CLIENT_URLS. --recommended=false omits all that.
A machine that is already set up keeps what it has, and a joining member gets the cluster's retention.
For Kubernetes, add ETCD_AUTO_COMPACTION_RETENTION=0.
With --auth and TLS, root has no password and logs in with the admin certificate. Without TLS, init prompts for a password,
or reads it from standard input if that is no terminal.
`,
  flags: [
    {
      name: "tls",
      kind: "bool",
      help: "uses TLS and creates certificates; the default for a new cluster that is not on loopback, and for joining one with TLS",
    },
    caFlag,
    offlineCaFlag,
    { name: "single", kind: "bool", help: "a single member" },
    {
      name: "recommended",
      kind: "bool",
      initial: "true",
      help: "adds the recommended settings, unless they are given, and enables the daily backup",
    },
    {
      name: "auth",
      kind: "bool",
      help: "for a first member: also enables and starts it, adds the user root, and enables authentication",
    },
    {
      name: "cluster",
      kind: "string",
      help: "a new cluster: all members with their addresses, m1=10.0.0.1,m2=10.0.0.2,m3=10.0.0.3",
    },
    { name: "join", kind: "bool", help: "a member that joins the running cluster at --endpoints" },
    { name: "proxy", kind: "bool", help: "a proxy to the cluster at --endpoints, instead of a member" },
    { name: "readonly", kind: "bool", help: "with --proxy: rejects writes" },
    {
      name: "from",
      kind: "string",
      help: "sets up this machine from a join file written by etcdctl cluster, and starts its member or proxy",
    },
    {
      name: "replace",
      kind: "string",
      help: "name of a dead member of the cluster at --endpoints, which this machine replaces",
    },
    { name: "add", kind: "bool", help: "with --join: adds the member to the cluster now" },
    { name: "learner", kind: "bool", help: "with --join: as a learner, to be promoted later" },
    { name: "name", kind: "string", help: "name of the member on this machine" },
    {
      name: "address",
      kind: "string",
      help: "address or host name at which others reach this machine; without it a single member listens only on localhost",
    },
    { name: "client-port", kind: "int", initial: "2379", help: "port for clients" },
    { name: "peer-port", kind: "int", initial: "2380", help: "port for other members" },
    {
      name: "data-dir",
      kind: "string",
      initial: "/var/lib/etcd/default",
      help: "data directory of the member",
    },
    {
      name: "token",
      kind: "string",
      help: "token of a new cluster, the same on all its machines; generated if not given",
    },
    {
      name: "file",
      kind: "string",
      initial: "/etc/etcd/etcd.conf",
      help: "settings file to write; - for standard output",
    },
    {
      name: "other-hosts",
      kind: "string",
      help: "directory for the settings files of the new cluster's other machines, NAME.conf",
    },
    { name: "force", kind: "bool", help: "replaces an edited file and keeps a timestamped copy" },
    {
      name: "skip-check",
      kind: "bool",
      help: "skips the check on this machine, for example to write the file for another one",
    },
    ...stepFlags,
    {
      name: "wait",
      kind: "duration",
      initial: "1h",
      help: "with --auth, --from and --replace: how long to wait for the cluster",
    },
  ],
  load: async () => (await import("../init/init.ts")).init,
};
