// The command table of etcdutl. Each entry names the module that implements it, which is loaded only when it runs.
import { apiVersion, etcdVersion } from "../../platform/base/index.ts";
import {
  CliError,
  type CliIo,
  type Command,
  completionCommand,
  exitCodes,
  type Flag,
  helpCommand,
  runProgram,
  versionCommand,
  writeOutFlag,
} from "../../platform/cli/index.ts";

/**
 * How to connect to the running cluster that a restore replaces. The names match etcdctl's global flags, which are used
 * instead of these in etcdctl.
 */
const runningClusterFlags: readonly Flag[] = [
  {
    name: "running-endpoints",
    kind: "strings",
    help: "Endpoints of the running cluster, whose revision and authentication are checked; one must respond",
  },
  {
    name: "disable-auth",
    kind: "bool",
    help: "Allow a snapshot without authentication, although the running cluster has it enabled",
  },
  { name: "cacert", kind: "string", help: "Verify certificates of the running cluster using this CA bundle" },
  { name: "cert", kind: "string", help: "Identify to the running cluster using this TLS certificate file" },
  { name: "key", kind: "string", help: "Identify to the running cluster using this TLS key file" },
  { name: "insecure-skip-tls-verify", kind: "bool", help: "Skip verification of the running cluster's certificates" },
  {
    name: "user",
    kind: "string",
    help: "username[:password] for the running cluster (prompt if password is not supplied)",
  },
  {
    name: "password",
    kind: "string",
    help: "Password for the running cluster (if this option is used, --user option shouldn't include password)",
  },
];

const walDirFlag: Flag = {
  name: "wal-dir",
  kind: "string",
  help: "Path to the member's WAL directory (default: inside its data directory)",
};

const dryRunFlag: Flag = { name: "dry-run", kind: "bool", help: "Show what would be done, and change nothing" };

const timeoutFlag: Flag = {
  name: "timeout",
  kind: "duration",
  help: "How long defrag waits for a data directory that is in use; 0 means no limit",
};

const moveFlags: readonly Flag[] = [
  { name: "data-dir", kind: "string", required: true, help: "Path to the output data directory" },
  walDirFlag,
  dryRunFlag,
];

export const status: Command = {
  name: "status",
  operands: "<filename>",
  short: "Gets backend snapshot status of a given file",
  long: `When --write-out is set to simple, this command prints out comma-separated status lists for each endpoint.
The items in the lists are hash, revision, total keys, total size.
`,
  load: async () => (await import("./snapshot.ts")).printStatus,
};

/** This hidden command only refers users to etcdctl, because a running server creates the snapshot. */
const save: Command = {
  name: "save",
  operands: "<filename>",
  short: "Stores an etcd node backend snapshot to a given file",
  hidden: true,
  load: async () => (await import("./snapshot.ts")).save,
};

export const restore: Command = {
  name: "restore",
  operands: "<filename> --data-dir {output dir} [options]",
  short: "Restores an etcd member snapshot to an etcd directory",
  flags: [
    { name: "data-dir", kind: "string", help: "Path to the output data directory" },
    { name: "wal-dir", kind: "string", help: "Path to the WAL directory (use --data-dir if none given)" },
    {
      name: "initial-advertise-peer-urls",
      kind: "string",
      initial: "http://localhost:2380",
      help: "List of this member's peer URLs to advertise to the rest of the cluster",
    },
    { name: "name", kind: "string", initial: "default", help: "Human-readable name for this member" },
    {
      name: "initial-memory-map-size",
      kind: "uint",
      isSize: true,
      initial: "10737418240",
      help: "Accepted for compatibility; has no effect",
    },
    {
      name: "initial-cluster",
      kind: "string",
      initial: "default=http://localhost:2380",
      help: "Initial cluster configuration for restore bootstrap; if not set, a single-member cluster",
    },
    {
      name: "initial-cluster-token",
      kind: "string",
      initial: "etcd-cluster",
      help: "Initial cluster token for the etcd cluster during restore bootstrap",
    },
    {
      name: "skip-hash-check",
      kind: "bool",
      help: "Ignore snapshot integrity hash value (required if copied from data directory)",
    },
    { name: "bump-revision", kind: "uint", help: "How much to increase the latest revision after restore" },
    {
      name: "mark-compacted",
      kind: "bool",
      help: "Mark the latest revision after restore as the point of scheduled compaction (required if --bump-revision > 0, disallowed otherwise)",
    },
    ...runningClusterFlags,
  ],
  load: async () => (await import("./restore.ts")).restoreSnapshot,
};

const exportSnapshot: Command = {
  name: "export",
  isOwn: true,
  operands: "<directory> <filename> --before-index {index} [options]",
  short: "Saves a snapshot of a stopped member's state before a log entry",
  long: `Use this when all members of a cluster exit with "Cannot apply log entry". The snapshot contains all entries before that one,
including those that are only in the WAL. The data directory is not modified.
`,
  flags: [
    { name: "before-index", kind: "uint", required: true, help: "Index of the first log entry to exclude" },
    walDirFlag,
    dryRunFlag,
  ],
  load: async () => (await import("./export-snapshot.ts")).run,
};

const salvage: Command = {
  name: "salvage",
  isOwn: true,
  operands: "<directory> <filename> [options]",
  short: "Saves a snapshot of what is left in a damaged data directory",
  long: `Use this when the last copy of a cluster's data is damaged. It lists the keys that are lost, and those that may be wrong or
outdated. The member must be stopped. The data directory is not modified.
`,
  flags: [
    {
      name: "allow-no-auth",
      kind: "bool",
      help: "Save a snapshot without authentication if the authentication data is lost",
    },
    walDirFlag,
    dryRunFlag,
  ],
  load: async () => (await import("./salvage-snapshot.ts")).run,
};

const snapshot: Command = {
  name: "snapshot",
  operands: "<subcommand>",
  short: "Manages etcd node snapshots",
  commands: [exportSnapshot, restore, salvage, status, save],
};

const clusterRestore: Command = {
  name: "restore",
  operands: "<filename> --initial-cluster {name=url,...} [options]",
  short: "Prints the commands that restore a snapshot on every member of a new cluster",
  long: `Verifies the snapshot and prints the commands to run on each member's host. Each host needs a copy of the file at the same
path. --script-dir also writes a script for each member. The commands raise the revision above that of the snapshot, and of
the cluster at --running-endpoints.
`,
  flags: [
    { name: "initial-cluster", kind: "string", help: "All members of the new cluster, as name=URL,..." },
    {
      name: "initial-cluster-token",
      kind: "string",
      help: "Token of the new cluster, which prevents members of the old one from joining (default: derived from the snapshot's hash)",
    },
    {
      name: "data-dir",
      kind: "string",
      initial: "/var/lib/etcd",
      help: "Path to the output data directory on each machine",
    },
    {
      name: "skip-hash-check",
      kind: "bool",
      help: "Ignore snapshot integrity hash value (required if copied from data directory)",
    },
    {
      name: "script-dir",
      kind: "string",
      help: "Also write a restore-<name>.sh script for each member to this directory",
    },
    dryRunFlag,
    ...runningClusterFlags,
  ],
  load: async () => (await import("./restore.ts")).planClusterRestore,
};

const cluster: Command = {
  name: "cluster",
  isOwn: true,
  operands: "<subcommand>",
  short: "Restores whole clusters",
  commands: [clusterRestore],
};

const hashkv: Command = {
  name: "hashkv",
  operands: "<filename>",
  short: "Prints the KV history hash of a given file",
  flags: [{ name: "rev", kind: "int", help: "maximum revision to hash (default: latest revision)" }],
  load: async () => (await import("./hashkv.ts")).run,
};

const importFrom: Command = {
  name: "import",
  isOwn: true,
  operands: "<directory> --data-dir {output dir} [options]",
  short: "Converts the data directory of an upstream member for this etcd",
  long: `Reads the data directory of a stopped member of upstream etcd 3.4 to 3.7, and creates one for this etcd with the
same content: WAL, snapshots and backend, including IDs, members, leases and users. The hashes of both backends are compared
before the new directory is renamed into place. The source directory is not modified, except with --in-place.
`,
  flags: [
    ...moveFlags.map((flag) => ({ ...flag, required: false })),
    { name: "in-place", kind: "bool", help: "Convert the directory itself, on its disks, and keep the original in it" },
  ],
  load: async () => (await import("./move.ts")).runImport,
};

const exportTo: Command = {
  name: "export",
  isOwn: true,
  operands: "<directory> --data-dir {output dir} [options]",
  short: "Converts the data directory of a member of this etcd for upstream etcd",
  long: `The reverse of import. Upstream etcd can use the new directory if it is not older than the cluster's version, which is 3.7
for members of this etcd. For an older etcd set --target-version, such as 3.5, and export every member.
`,
  flags: [
    ...moveFlags,
    {
      name: "target-version",
      kind: "string",
      help: 'etcd version that will use the directory, as "X.Y", if older than the cluster version',
    },
  ],
  load: async () => (await import("./move.ts")).runExport,
};

const defrag: Command = {
  name: "defrag",
  short: "Defragments the storage of the etcd",
  flags: [
    {
      name: "data-dir",
      kind: "string",
      required: true,
      help: "Required. Defragments a data directory not in use by etcd.",
    },
  ],
  load: async () => (await import("./defrag.ts")).run,
};

const migrate: Command = {
  name: "migrate",
  short: "Migrates schema of etcd data dir files to make them compatible with different etcd version",
  flags: [
    { name: "data-dir", kind: "string", required: true, help: "Path to the etcd data dir" },
    {
      name: "target-version",
      kind: "string",
      required: true,
      help: 'Target etcd version to migrate contents of data dir. Minimal value 3.5. Format "X.Y" for example 3.6.',
    },
    {
      name: "force",
      kind: "bool",
      help: "Ignore migration failure and forcefully override storage version. Not recommended.",
    },
  ],
  load: async () => (await import("./migrate.ts")).run,
};

const backup: Command = {
  name: "backup",
  short: "[legacy] offline backup of etcd directory",
  hidden: true,
  flags: [
    { name: "data-dir", kind: "string", required: true, help: "Path to the etcd data directory" },
    { name: "wal-dir", kind: "string", help: "Path to the WAL directory" },
    { name: "backup-dir", kind: "string", required: true, help: "Path to the backup directory" },
    { name: "backup-wal-dir", kind: "string", help: "Path to the backup WAL directory" },
    { name: "with-v3", kind: "bool", initial: "true", help: "Backup v3 backend data" },
  ],
  load: async () => rejectBackup,
};

const check: Command = {
  name: "check",
  operands: "<subcommand>",
  short: "commands for checking properties",
  commands: [
    {
      name: "v2store",
      short: "Check custom content in v2store",
      long: `Checks the data directory of a stopped member of upstream etcd for data of the v2 API: upstream etcd 3.6 does not start with
such data, but "etcdutl import" imports the v2 keys. The directory is not modified.
`,
      flags: [
        { name: "data-dir", kind: "string", required: true, help: "Required. A data directory not in use by etcd." },
        { name: "wal-dir", kind: "string", help: "Optional. A dedicated WAL directory." },
      ],
      load: async () => (await import("./check-v2store.ts")).run,
    },
  ],
};

export const etcdutl: Command = {
  name: "etcdutl",
  short: "An administrative command line tool for etcd3.",
  sharedFlags: [writeOutFlag, timeoutFlag],
  commands: [
    snapshot,
    cluster,
    hashkv,
    defrag,
    importFrom,
    exportTo,
    migrate,
    backup,
    check,
    versionCommand("etcdutl"),
    completionCommand("etcdutl"),
    helpCommand("etcdutl"),
  ],
};

/** Runs `etcdutl <argv…>` and returns the exit code. */
export async function runEtcdutl(argv: readonly string[], io: CliIo): Promise<number> {
  return runProgram({ root: etcdutl, version: etcdVersion, apiVersion }, argv, io);
}

/** etcd 3.6 removed this v2 backup command. It is kept here only to point users to the alternatives. */
async function rejectBackup(): Promise<void> {
  throw new CliError(
    exitCodes.error,
    'cannot backup: etcd 3.6 removed this command. Use "etcdctl snapshot save" for a backup, or "etcdutl import" to import the v2 and v3 keys of an upstream member',
  );
}
