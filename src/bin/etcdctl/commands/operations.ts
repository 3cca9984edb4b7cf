// The commands that upstream etcdctl lacks: certificates, restore and undo, and the console.

import { backupDirectoryDefault } from "../../../admin/backup/settings.ts";
import type { Command, Flag } from "../../../platform/cli/index.ts";
import { revisionFlag, timeFlag } from "../backup-flags.ts";

export const stepFlags: readonly Flag[] = [
  { name: "dry-run", kind: "bool", help: "shows what would be done, and changes nothing" },
  { name: "yes", kind: "bool", help: "skips the confirmation prompt" },
];

const daysFlag: Flag = { name: "days", kind: "int", initial: "365", help: "validity of new certificates, in days" };

export const caFlag: Flag = {
  name: "ca-dir",
  kind: "string",
  help: "directory for the files of other machines and clients, and for an offline CA (default: ca, next to the settings file)",
};

export const offlineCaFlag: Flag = {
  name: "offline-ca",
  kind: "bool",
  help: "keeps a new CA only in --ca-dir, so no certificate renews itself; implied by a --ca-dir other than the default",
};

export const sshCommandFlag: Flag = {
  name: "ssh-command",
  kind: "string",
  help: "command that runs its arguments as root on another machine, such as 'ssh root@{host}'",
};

const loadCerts = () => import("../certs.ts");

export const certs: Command = {
  name: "certs",
  isOwn: true,
  operands: "<subcommand>",
  short: "Issues, renews and revokes the certificates of a cluster",
  long: `Members share the CA, unless it is offline, so these commands work on the machine of any member. Members and
proxies then renew their certificates, and follow revocations and rotations, by themselves. The files of this
machine's member are written to the configured paths. Files for other machines and for clients are written to
directories in --ca-dir, and the commands to copy them are printed. The commands are safe to repeat. Files from
other CAs are never replaced.
`,
  sharedFlags: [
    { name: "file", kind: "string", initial: "/etc/etcd/etcd.conf", help: "settings file of this machine's member" },
    caFlag,
    stepFlags[0]!,
  ],
  commands: [
    {
      name: "init",
      short: "Creates the cluster's CA",
      flags: [offlineCaFlag],
      load: async () => (await loadCerts()).initCa,
    },
    {
      name: "issue",
      operands: "<subcommand>",
      short: "Issues certificates",
      sharedFlags: [
        daysFlag,
        { name: "force", kind: "bool", help: "does not check whether the running cluster trusts the CA" },
      ],
      commands: [
        {
          name: "member",
          operands: "[NAME=ADDRESS,...]...",
          short: "Issues certificates for members, by default for all that do not renew themselves",
          long: "The SANs of a certificate are all addresses and host names of the member in the settings.\n",
          load: async () => (await loadCerts()).issueMembers,
        },
        {
          name: "client",
          operands: "<name>...",
          short: "Issues certificates for clients; the name is the CN, which authentication uses as the user name",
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
      flags: [daysFlag, { name: "all", kind: "bool", help: "renews all certificates" }],
      load: async () => (await loadCerts()).renew,
    },
    {
      name: "revoke",
      operands: "<name or machine ID>... | --lost",
      short: "Revokes all certificates of a machine or client",
      long: `A revoked machine is rejected with every certificate that has its ID, including later ones, and its
connections are closed. This cannot be undone. "certs show" lists the IDs. Without --force, the command rejects
this machine, a running member, a name that several machines have, and an ID that the CA does not know.
`,
      flags: [
        { name: "lost", kind: "bool", help: "revokes the machines of former members; all members must be running" },
        { name: "force", kind: "bool", help: "also revokes current members, all machines of a name, and unknown IDs" },
      ],
      load: async () => (await loadCerts()).revoke,
    },
    {
      name: "rotate-ca",
      short: "Rotates the CA, in three steps",
      long: `The first run adds a new CA that is trusted together with the old one. The second reissues all certificates.
The third removes the old CA and closes its connections. After each run, copy the files that it names. The next
run checks that all members and proxies have followed.

If the CA has expired, run it once with --force, on only one machine. It then takes all three steps, and names new
files for every member, proxy and client.
`,
      flags: [
        daysFlag,
        {
          name: "force",
          kind: "bool",
          help: "does not check whether the members are ready, and replaces an expired CA",
        },
      ],
      load: async () => (await loadCerts()).rotateCa,
    },
    {
      name: "show",
      short: "Shows all certificates and machines, when the certificates expire, and any problems",
      load: async () => (await loadCerts()).show,
    },
  ],
};

const dryRunFlag: Flag = { name: "dry-run", kind: "bool", help: "shows what would be done, and changes nothing" };

const yesFlag: Flag = { name: "yes", kind: "bool", help: "skips the confirmation prompt" };

const directoryFlag: Flag = {
  name: "directory",
  kind: "string",
  help: `directory of the backups (default: that of the backup service, ${backupDirectoryDefault})`,
};

const copyFlags: readonly Flag[] = [
  { name: "identity", kind: "string", help: "file with the private key of age, to read encrypted copies" },
  { name: "local", kind: "bool", help: "uses only this machine's backups, and not their copies elsewhere" },
];

const memberFileFlag: Flag = {
  name: "file",
  kind: "string",
  initial: "/etc/etcd/etcd.conf",
  help: "settings file of the member",
};

export const restore: Command = {
  name: "restore",
  isOwn: true,
  operands: "--latest | --revision N | --at TIME | --like NAME | --from URL | --list | <filename> [options]",
  short: "Restores a cluster from its backups, or rebuilds it on a new machine",
  long: `Finds the verified backup, applies the changes recorded after it, and restores the result as the member of
/etc/etcd/etcd.conf. Only then does it stop the service, swap the data and start the service again. The
previous data is kept in the data directory, and is put back if the service cannot start with the restored
data. An interrupted restore can be run again.

With --ssh-command, it checks the other members' machines first, and then restores them too. Without it, run the
command on each of them with --like and the name of the first member: they get its member list and its data.

On a new machine, --from restores from a bucket. With --name and --address, it sets up the first member of the rebuilt
cluster with the former CA and settings, and resumes the backups; operands such as ETCD_LOG_LEVEL=warn change settings.
Without them, it is a rehearsal: the member listens only on localhost, and nothing is written to the bucket.
`,
  flags: [
    { name: "latest", kind: "bool", help: "the newest backup, with all changes recorded after it" },
    revisionFlag,
    timeFlag,
    {
      name: "like",
      kind: "string",
      help: "name or peer URL of an already restored member; restores the same members and data",
    },
    sshCommandFlag,
    {
      name: "as",
      kind: "string",
      hidden: true,
      help: "for --ssh-command: the member that this machine must have, as name=URL",
    },
    { name: "list", kind: "bool", help: "lists the points that can be restored, on this machine and in the copies" },
    {
      name: "from",
      kind: "string",
      help: "sets up a new machine from the copies at this place, as in ETCD_BACKUP_COPY_TO",
    },
    {
      name: "credentials",
      kind: "string",
      help: "credentials file of the bucket (default: ETCD_BACKUP_COPY_CREDENTIALS)",
    },
    { name: "region", kind: "string", help: "region of the bucket (default: ETCD_BACKUP_COPY_REGION)" },
    { name: "name", kind: "string", help: "with --from: name of the rebuilt member" },
    { name: "address", kind: "string", help: "with --from: address or host name at which others reach this machine" },
    {
      name: "data-dir",
      kind: "string",
      initial: "/var/lib/etcd/default",
      help: "with --from: data directory of the member",
    },
    {
      name: "prepare",
      kind: "bool",
      help: "installs the CA from the newest encrypted copy, and prints the commands that rebuild the cluster without --from",
    },
    caFlag,
    dryRunFlag,
    yesFlag,
    directoryFlag,
    ...copyFlags,
    memberFileFlag,
    {
      name: "service",
      kind: "string",
      help: "unit of the member (default: etcd, or etcd@NAME for /etc/etcd/NAME.conf)",
    },
    {
      name: "initial-cluster",
      kind: "string",
      help: "all members of the restored cluster, as name=URL,... (default: the current voters)",
    },
    {
      name: "token",
      kind: "string",
      help: "value from which the new cluster's token is derived, the same on all its machines; use a new one to repeat a restore",
    },
    {
      name: "raise-to",
      kind: "uint",
      help: "the revision after the restore, the same on all machines, so that clients with caches notice it; 0: not raised (default: the next billion above all known revisions)",
    },
    { name: "wait", kind: "duration", initial: "10m", help: "how long to wait until the member is healthy" },
    {
      name: "disable-auth",
      kind: "bool",
      help: "allows a backup from before authentication was enabled to turn it off",
    },
  ],
  load: async () => (await import("../restore.ts")).restore,
};

export const undo: Command = {
  name: "undo",
  isOwn: true,
  operands: "<key> | --prefix <prefix> [options]",
  short: "Brings back deleted keys, or reverts keys to an earlier state",
  long: `With --prefix, brings back the keys of the last delete under the prefix, and keeps what was written since. The
expiry of a lease does not count as a delete. Without --prefix, reverts the last change of the key.

With --revision or --at, the keys return to their whole state at that point: later changes are overwritten, and
later keys are deleted. If a key is modified concurrently, the transaction that contains it writes nothing.

A key whose lease has ended is left out. The earlier state is read from the cluster, or from the backups if it
has been compacted.
`,
  flags: [
    { name: "prefix", kind: "bool", help: "all keys with this prefix" },
    revisionFlag,
    timeFlag,
    dryRunFlag,
    yesFlag,
    directoryFlag,
    ...copyFlags,
    memberFileFlag,
  ],
  load: async () => (await import("../undo.ts")).undo,
};

export const webConsole: Command = {
  name: "console",
  isOwn: true,
  operands: "[options]",
  short: "Serves a web console for viewing and managing the cluster",
  long: `Prints the URL of the console, and serves it until Ctrl-C. Requests use the endpoints, certificates and user
of this command. With --user, --cert, --audit-log, or a --listen address that other machines can reach, access
requires the printed link.
`,
  flags: [
    { name: "listen", kind: "string", initial: "127.0.0.1", help: "address to listen on" },
    { name: "port", kind: "int", initial: "8080", help: "port to listen on; 0 for any free one" },
    { name: "open", kind: "bool", help: "opens the console in this machine's browser" },
    { name: "cert-file", kind: "string", help: "TLS certificate of the console; requires --key-file" },
    { name: "key-file", kind: "string", help: "private key of this certificate" },
    {
      name: "password-file",
      kind: "string",
      help: "file with the password for the console (default: generated, and part of the link)",
    },
    {
      name: "host-names",
      kind: "strings",
      help: "host names at which browsers reach the console, besides localhost and IP addresses",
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
