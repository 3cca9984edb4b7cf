// The commands that upstream etcdctl lacks: certificates, tasks on a whole cluster, restore and undo, and the console.

import { backupDirectoryDefault } from "../../../admin/backup/settings.ts";
import { revisionFlag, timeFlag } from "../../../admin/restore/target.ts";
import type { Command, Flag } from "../../../platform/cli/index.ts";

export const stepFlags: readonly Flag[] = [
  { name: "dry-run", kind: "bool", help: "shows what would be done, and changes nothing" },
  { name: "yes", kind: "bool", help: "does not ask" },
];

const daysFlag: Flag = { name: "days", kind: "int", initial: "365", help: "how long new certificates are valid" };

export const caFlag: Flag = {
  name: "ca-dir",
  kind: "string",
  help: "directory of the certificate authority (default: ca, next to the settings file)",
};

const loadCerts = () => import("../certs.ts");

export const certs: Command = {
  name: "certs",
  operands: "<subcommand>",
  short: "Issues, renews and revokes the certificates of a cluster",
  long: `The certificate authority is on one machine. Files for the member of this machine are written to the configured paths, and used
within a second. Files for other machines and for clients are written to folders in --ca-dir, and the commands to copy them are
printed. Commands can be repeated. Files of other authorities are never replaced.
`,
  sharedFlags: [
    { name: "file", kind: "string", initial: "/etc/etcd/etcd.conf", help: "settings file of this machine's member" },
    caFlag,
  ],
  commands: [
    {
      name: "init",
      short: "Creates the certificate authority of the cluster",
      load: async () => (await loadCerts()).initCa,
    },
    {
      name: "issue",
      operands: "<subcommand>",
      short: "Issues certificates",
      sharedFlags: [daysFlag],
      commands: [
        {
          name: "member",
          operands: "[NAME=ADDRESS,...]...",
          short: "Issues certificates for members, by default for all in the settings file",
          long: "A certificate is valid for all addresses and names of the member in the settings.\n",
          load: async () => (await loadCerts()).issueMembers,
        },
        {
          name: "client",
          operands: "<name>...",
          short: "Issues certificates for clients; with authentication, the name is that of the user",
          load: async () => (await loadCerts()).issueClients,
        },
        {
          name: "prometheus",
          short: "Issues a certificate for Prometheus, and prints how to use it",
          load: async () => (await loadCerts()).issuePrometheus,
        },
      ],
    },
    {
      name: "renew",
      operands: "[name]...",
      short: "Renews certificates, by default those with less than a third of their lifetime left",
      flags: [daysFlag, { name: "all", kind: "bool", help: "renews all of them" }],
      load: async () => (await loadCerts()).renew,
    },
    {
      name: "revoke",
      operands: "<name>...",
      short: "Revokes all certificates of a member or client",
      load: async () => (await loadCerts()).revoke,
    },
    {
      name: "rotate-ca",
      short: "Replaces the certificate authority, in three calls",
      long: `The first call adds a new authority that is trusted together with the old one. The second replaces all certificates. The third removes
the old authority. After each call, copy the files to all machines and clients. The next call checks that all members have
them.
`,
      flags: [daysFlag, { name: "force", kind: "bool", help: "does not check whether the members are ready" }],
      load: async () => (await loadCerts()).rotateCa,
    },
    {
      name: "show",
      short: "Shows all certificates, how long they are valid, and problems",
      load: async () => (await loadCerts()).show,
    },
  ],
};

const waitFlag: Flag = { name: "wait", kind: "duration", initial: "10m", help: "how long to wait for one member" };

const restartCommandFlag: Flag = {
  name: "restart-command",
  kind: "string",
  help: "restarts a member on another machine, such as 'ssh {host} systemctl restart etcd'; {name} is the member's name",
};

const settingsFlag: Flag = {
  name: "file",
  kind: "string",
  initial: "/etc/etcd/etcd.conf",
  help: "settings file of this machine's member",
};

/** Flags that set the contents of the files for other machines. */
const machineFlags: readonly Flag[] = [
  { name: "out", kind: "string", initial: ".", help: "directory for the files, NAME.join" },
  { name: "client-port", kind: "int", initial: "2379", help: "port for clients" },
  { name: "peer-port", kind: "int", initial: "2380", help: "port for other members" },
  { name: "data-dir", kind: "string", initial: "/var/lib/etcd/default", help: "directory for all data of the member" },
];

export const cluster: Command = {
  name: "cluster",
  operands: "<subcommand>",
  short: "Tasks on a whole cluster, step by step",
  long: `Each command first lists its steps, and asks before it changes anything. After an interruption it can be run again, and continues.
`,
  sharedFlags: stepFlags,
  commands: [
    {
      name: "restart",
      operands: "[options]",
      short: "Restarts all members, one after the other",
      long: `Restarts one member after the other, as after an upgrade. All members must be healthy and have caught up; a leader hands over first.
After its restart a member must have the same data as the others before the next one follows. The member of this machine is restarted with
systemctl, the others with --restart-command. Without that, the command waits until you have restarted them.
`,
      flags: [
        {
          name: "when-safe",
          kind: "bool",
          help: "needed: a member is restarted only while the cluster can do without it",
        },
        restartCommandFlag,
        {
          name: "target-version",
          kind: "string",
          help: "the installed release of etcd, such as 3.6.16: refuses it before the first restart if a member cannot take that step",
        },
        waitFlag,
      ],
      load: async () => (await import("../cluster.ts")).restart,
    },
    {
      name: "grow",
      operands: "NAME=ADDRESS,... [options]",
      short: "Adds machines to a running cluster",
      long: `Writes a file for each machine. Copy it there, and run "etcdctl init --from FILE" on the machine. This command waits for each one, and
lets it vote when it has caught up. The settings of this machine's member then name the grown cluster, so that it does not begin an
empty one if it loses its data. With the authority of "etcdctl certs" on this machine, the files contain the certificates.
`,
      flags: [
        settingsFlag,
        caFlag,
        ...machineFlags,
        {
          name: "address",
          kind: "string",
          help: "address of this machine for the others, if its member has only listened on localhost",
        },
        restartCommandFlag,
        { ...waitFlag, initial: "1h" },
      ],
      load: async () => (await import("../cluster.ts")).grow,
    },
    {
      name: "recover",
      operands: "[options]",
      short: "Continues a cluster that has lost its majority for good",
      long: `Run it on the machine of a survivor, while the other survivors run, too. It refuses if the majority answers, or if another survivor
has more of the log. The member of this machine then continues alone, with all its data, and the other survivors are added again: each gets
a file for "etcdctl init --from", which moves its old data aside. The lost members must never start with their old data again.
`,
      flags: [
        settingsFlag,
        caFlag,
        ...machineFlags.filter(({ name }) => !name.endsWith("-port")),
        { name: "without", kind: "strings", help: "names of survivors to give up without a comparison" },
        restartCommandFlag,
        { ...waitFlag, initial: "1h" },
      ],
      load: async () => (await import("../cluster.ts")).recover,
    },
    {
      name: "move",
      operands: "NAME=ADDRESS,... [options]",
      short: "Gives members other addresses",
      long: `Members move one after the other while the cluster runs. Each machine must have its new address already. The member of this machine
is changed directly. Each other one gets a file for "etcdctl init --from", and this command waits for it. With the authority of
"etcdctl certs" on this machine, the files contain certificates for the new addresses.

With --offline, all members may have been down when their machines got other addresses. Run it on one machine, and take its files to
the others; or run the same command on each.
`,
      flags: [
        { name: "offline", kind: "bool", help: "all machines have moved, and the members cannot reach each other" },
        settingsFlag,
        caFlag,
        ...machineFlags.filter(({ name }) => name === "out"),
        restartCommandFlag,
        { ...waitFlag, initial: "1h" },
      ],
      load: async () => (await import("../cluster.ts")).move,
    },
  ],
};

const dryRunFlag: Flag = { name: "dry-run", kind: "bool", help: "only say what would happen" };

const yesFlag: Flag = { name: "yes", kind: "bool", help: "do not ask" };

const directoryFlag: Flag = {
  name: "directory",
  kind: "string",
  help: `directory of the backups (default: that of the backup service, ${backupDirectoryDefault})`,
};

const memberFileFlag: Flag = {
  name: "file",
  kind: "string",
  initial: "/etc/etcd/etcd.conf",
  help: "settings file of the member",
};

export const restore: Command = {
  name: "restore",
  operands: "--latest | --revision N | --at TIME | --like NAME | <filename> [options]",
  short: "Restores this machine's member from its backups, as its settings describe it",
  long: `Finds the verified backup, adds what was recorded after it, and restores both as the member of /etc/etcd/etcd.conf. Only then
is the service stopped, the data exchanged and the service started again. The data before stay in the data directory. If the service
cannot start with the restored data, it gets the old ones back. An interrupted restore can be run again.

Run it on each machine of a cluster: those with the same data form the new cluster. With --like and the name of the first one, the
others are restored to the same revision.
`,
  flags: [
    { name: "latest", kind: "bool", help: "the newest backup, with everything that was recorded after it" },
    revisionFlag,
    timeFlag,
    {
      name: "like",
      kind: "string",
      help: "the same revision as this member, which has been restored already: its name, or a peer URL",
    },
    dryRunFlag,
    yesFlag,
    directoryFlag,
    memberFileFlag,
    {
      name: "service",
      kind: "string",
      help: "unit of the member (default: etcd, or etcd@NAME for /etc/etcd/NAME.conf)",
    },
    {
      name: "initial-cluster",
      kind: "string",
      help: "all members of the restored cluster, as name=URL,... (default: as in the settings)",
    },
    {
      name: "token",
      kind: "string",
      help: "a word for the token of the new cluster, the same on all its machines; another one repeats a restore",
    },
    {
      name: "raise-to",
      kind: "uint",
      help: "the revision after the restore, the same on all machines, so that clients with caches notice it; 0: not raised (default: the next billion above all known revisions)",
    },
    { name: "wait", kind: "duration", initial: "10m", help: "how long to wait until the member is healthy" },
  ],
  load: async () => (await import("../../../admin/restore/restore.ts")).restore,
};

export const undo: Command = {
  name: "undo",
  operands: "<key> | --prefix <prefix> [options]",
  short: "Brings back one key or a prefix as it was",
  long: `Compares the keys with an earlier revision, shows the difference, and writes back what has changed or was deleted since. Keys that
did not exist are deleted. The earlier state is read from the cluster, or from the backups if the cluster has compacted it.
Without --revision or --at it is the state before the last change.

If somebody changes one of the keys meanwhile, nothing of its transaction is written.
`,
  flags: [
    { name: "prefix", kind: "bool", help: "all keys with this prefix" },
    revisionFlag,
    timeFlag,
    dryRunFlag,
    yesFlag,
    directoryFlag,
    memberFileFlag,
  ],
  load: async () => (await import("../../../admin/restore/undo.ts")).undo,
};

export const webConsole: Command = {
  name: "console",
  operands: "[options]",
  short: "Serves a web page that shows and changes the cluster",
  long: `Prints the link to the page, and serves it until Ctrl-C. Requests are made with the endpoints, certificates and user of this command.
With --user, --cert, --audit-log, or --listen for other machines, only those may use it who have the link.
`,
  flags: [
    { name: "listen", kind: "string", initial: "127.0.0.1", help: "address to listen on" },
    { name: "port", kind: "int", initial: "8080", help: "port to listen on; 0 for any free one" },
    { name: "open", kind: "bool", help: "opens the page in the browser of this machine" },
    { name: "cert-file", kind: "string", help: "certificate of the page, for https; needs --key-file" },
    { name: "key-file", kind: "string", help: "private key of this certificate" },
    {
      name: "password-file",
      kind: "string",
      help: "file with the password for the page (default: generated, and part of the link)",
    },
    {
      name: "host-names",
      kind: "strings",
      help: "names by which browsers reach the page, besides localhost and addresses",
    },
    {
      name: "backup",
      kind: "string",
      help: "directory with backups to show (default: the directory of etcd-backup.service)",
    },
    {
      name: "file",
      kind: "string",
      initial: "/etc/etcd/etcd.conf",
      help: "settings file of this machine's member, whose certificates are shown",
    },
    caFlag,
    { name: "audit-log", kind: "strings", help: "audit logs of the members, to show who changed a key" },
  ],
  load: async () => (await import("../console/console.ts")).serveConsole,
};
