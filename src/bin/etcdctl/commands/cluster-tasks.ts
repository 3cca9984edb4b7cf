// The subcommands of `etcdctl cluster`.

import type { Command, Flag } from "../../../platform/cli/index.ts";
import { caFlag, sshCommandFlag, stepFlags } from "./operations.ts";

const waitFlag: Flag = { name: "wait", kind: "duration", initial: "10m", help: "how long to wait for one member" };

const restartCommandFlag: Flag = {
  name: "restart-command",
  kind: "string",
  help: "command that restarts a member on another machine, such as 'ssh {host} systemctl restart etcd'; {name} is the member's name",
};

const ownRestartFlag: Flag = {
  ...restartCommandFlag,
  help: "command that restarts this machine's member, if no systemd unit runs it",
};

const settingsFlag: Flag = {
  name: "file",
  kind: "string",
  initial: "/etc/etcd/etcd.conf",
  help: "settings file of this machine's member",
};

const tlsFlag: Flag = {
  name: "tls",
  kind: "bool",
  initial: "true",
  help: "with --tls=false, a member that listens on localhost may be opened to the network without TLS",
};

/** Flags that set the contents of the files for other machines. */
const machineFlags: readonly Flag[] = [
  { name: "out", kind: "string", initial: ".", help: "directory for the join files, NAME.join" },
  { name: "client-port", kind: "int", initial: "2379", help: "port for clients" },
  { name: "peer-port", kind: "int", initial: "2380", help: "port for other members" },
  { name: "data-dir", kind: "string", initial: "/var/lib/etcd/default", help: "data directory of the member" },
];

export const cluster: Command = {
  name: "cluster",
  isOwn: true,
  operands: "<subcommand>",
  short: "Runs multi-step operations on a whole cluster",
  long: `Each command lists its steps and prompts for confirmation before it changes anything. Run an interrupted
command again to resume it.

With --ssh-command, a command first checks the other machines, and then acts on them itself. Without it, the command
writes a join file for each, prints what to run there, and waits.
`,
  sharedFlags: stepFlags,
  commands: [
    {
      name: "convert",
      operands: "[options]",
      short: "Replaces this machine's upstream etcd by the appliance",
      long: `Run it as root after installing the package, on one member at a time. It first compares the running process with
the next start of its unit, and checks the cluster and the free space. Then it stops the member, writes any
drop-in that the unit needs, imports the data, starts the appliance, and verifies it. The original data is kept.
If the member does not start, the command goes back to upstream.

It converts the unit that runs etcd, whatever its name is. To choose among several, pass --file NAME.service.
`,
      flags: [
        { name: "loosen-sandbox", kind: "bool", help: "with --yes, consents to drop-ins that give a unit more rights" },
        settingsFlag,
        waitFlag,
      ],
      load: async () => (await import("../cluster-convert.ts")).convert,
    },
    {
      name: "import-data",
      hidden: true,
      short: "Does the work of /usr/lib/etcd/import-upstream-data",
      flags: [{ name: "installing", kind: "bool", help: "ends the installation of a package instead" }],
      load: async () => (await import("../cluster-convert.ts")).importData,
    },
    {
      name: "restart",
      operands: "[options]",
      short: "Restarts all members, one at a time",
      long: `Performs a rolling restart, for example after an upgrade. All members must be healthy and caught up. The
leader transfers leadership first. A restarted member must have the same data as the others before the next
one is restarted. This machine's member is restarted with systemctl, and the others through --ssh-command
or with --restart-command. Without these flags, the command waits for you to restart them.

With --if-changed, it restarts only this machine's member or proxy, and only if its settings or its program have
changed since it started. Restarts take a lock in the cluster, so you may run that on all machines at once.
`,
      flags: [
        { name: "when-safe", kind: "bool", hidden: true, help: "has no effect: every restart waits until it is safe" },
        {
          name: "if-changed",
          kind: "bool",
          help: "restarts only this machine, if it has new settings or a new release",
        },
        settingsFlag,
        sshCommandFlag,
        restartCommandFlag,
        {
          name: "target-version",
          kind: "string",
          help: "the installed etcd version, such as 3.6.16; fails before the first restart if a member cannot change to it",
        },
        waitFlag,
      ],
      load: async () => (await import("../cluster.ts")).restart,
    },
    {
      name: "grow",
      operands: "NAME=ADDRESS,... [options]",
      short: "Adds machines to a running cluster",
      long: `Adds each machine as a learner, sets it up with a join file for "etcdctl init --from", and promotes it when it
has caught up. The join files carry this machine's settings and backups, and certificates if the CA of
"etcdctl certs" is here. The command also writes the new member list to the settings of this machine's member, so
that the member does not bootstrap an empty cluster if it loses its data.
`,
      flags: [
        settingsFlag,
        caFlag,
        ...machineFlags,
        {
          name: "address",
          kind: "string",
          help: "address at which other members reach this machine, if its member listens only on localhost",
        },
        tlsFlag,
        {
          name: "no-wait",
          kind: "bool",
          help: "adds one machine as a learner and exits; a run without it promotes it",
        },
        sshCommandFlag,
        restartCommandFlag,
        { ...waitFlag, initial: "1h" },
      ],
      load: async () => (await import("../cluster.ts")).grow,
    },
    {
      name: "replace",
      operands: "NAME=ADDRESS,... [options]",
      short: "Replaces dead members by machines at these addresses",
      long: `Run it on the machine of a member that stays. It removes each dead member and revokes its certificates, and
then adds the machine as "cluster grow" does. That may be the old machine, whose data is moved aside.
`,
      flags: [settingsFlag, caFlag, ...machineFlags, sshCommandFlag, { ...waitFlag, initial: "1h" }],
      load: async () => (await import("../cluster.ts")).replace,
    },
    {
      name: "set",
      operands: "VARIABLE=VALUE... [options]",
      short: "Changes settings on all members",
      long: `Run it on the machine of a member. It checks the settings everywhere, and then writes them and restarts one
member at a time. If a member does not return, all get their former values. An empty value unsets a variable.
Variables that begin with ETCD_BACKUP_ configure the backups, and need no restart. Proxies are not changed.
`,
      flags: [
        settingsFlag,
        caFlag,
        ...machineFlags.filter(({ name }) => name === "out"),
        sshCommandFlag,
        ownRestartFlag,
        waitFlag,
      ],
      load: async () => (await import("../cluster.ts")).set,
    },
    {
      name: "add-proxy",
      operands: "NAME=ADDRESS,... [VARIABLE=VALUE]... [options]",
      short: "Sets up hosts that run a proxy to the cluster",
      long: `Run it on the machine of a member. Each host is set up with a join file for "etcdctl init --from". Programs
on that host then reach the cluster at http://localhost:2379. With TLS, the file contains the proxy's certificate.
With authentication, clients log in as they would at a member, or act as the user of --host-user. Changing or
omitting a proxy's host user revokes its former certificate.
`,
      flags: [
        settingsFlag,
        caFlag,
        ...machineFlags.filter(({ name }) => name !== "peer-port"),
        { name: "readonly", kind: "bool", help: "the proxies reject writes" },
        {
          name: "recommended",
          kind: "bool",
          initial: "true",
          help: "the proxies get the recommended settings of init",
        },
        sshCommandFlag,
        {
          name: "expose",
          kind: "bool",
          help: "the proxies also serve other machines, at ADDRESS; with TLS, only clients with a certificate",
        },
        {
          name: "host-user",
          kind: "string",
          help: "local calls without a token run as this user, who must not have the role root",
        },
      ],
      load: async () => (await import("../cluster.ts")).addProxy,
    },
    {
      name: "remove",
      operands: "NAME,... [options]",
      short: "Removes members and proxies, and revokes their certificates",
      long: `Run it on the machine of a member that stays. A leader transfers leadership first. A running voter is removed
only while all other voters are healthy. The command fails until all running members know of the revocation.
Clients' certificates that were issued on a removed machine are listed, and stay valid. No file there is deleted.
`,
      flags: [
        settingsFlag,
        caFlag,
        { name: "all-except", kind: "bool", help: "keeps the named members and proxies, and removes all others" },
        { name: "dead-only", kind: "bool", help: "keeps members and proxies that are running" },
        { name: "keep-proxies", kind: "bool", help: "removes only members" },
      ],
      load: async () => (await import("../cluster.ts")).remove,
    },
    {
      name: "proxies",
      operands: "[options]",
      short: "Lists the proxies with their version, certificate expiry and last contact",
      flags: [settingsFlag, caFlag],
      load: async () => (await import("../cluster-inspect.ts")).showProxies,
    },
    {
      name: "host",
      operands: "[options]",
      short: "Shows whether this machine is a member or a proxy, and whether it needs a restart",
      flags: [settingsFlag],
      load: async () => (await import("../cluster-inspect.ts")).showHost,
    },
    {
      name: "check-settings",
      operands: "<filename> [options]",
      short: "Checks variables that are to override this machine's settings, as /etc/default/etcd does",
      flags: [settingsFlag],
      load: async () => (await import("../cluster-inspect.ts")).checkSettings,
    },
    {
      name: "enable-tls",
      operands: "[options]",
      short: "Moves a running cluster and its proxies to TLS",
      long: `Run it on the machine of a member. It creates a CA, and restarts one member at a time to serve TLS beside plain
HTTP, on the same ports. Once the members have verified each other's listeners, they and the proxies switch to TLS.
Other clients keep working without TLS until you run it with --finish, which first lists them.

Every other machine gets a join file for "etcdctl init --from".
`,
      flags: [
        { name: "finish", kind: "bool", help: "takes the last step: members accept only clients with a certificate" },
        sshCommandFlag,
        { name: "no-wait", kind: "bool", help: "exits when it has written a join file; a later run continues" },
        settingsFlag,
        caFlag,
        ...machineFlags.filter(({ name }) => name === "out"),
        ownRestartFlag,
        { ...waitFlag, initial: "1h" },
      ],
      load: async () => (await import("../cluster.ts")).enableTls,
    },
    {
      name: "recover",
      operands: "[NAME=ADDRESS,...] [options]",
      short: "Recovers a cluster that has permanently lost its quorum",
      long: `Run it on the machine of a surviving member, while the other survivors are running. It changes nothing if a quorum
responds, or if the log of another survivor is ahead. This machine's member then restarts as the only member,
with all its data, and the other survivors are added again. Each gets a join file for "etcdctl init --from",
which moves its old data aside. Never restart the lost members with their old data. The listed machines are then
added as "cluster grow" does.
`,
      flags: [
        settingsFlag,
        caFlag,
        ...machineFlags,
        sshCommandFlag,
        { name: "without", kind: "strings", help: "names of survivors to remove without comparing their logs" },
        restartCommandFlag,
        { ...waitFlag, initial: "1h" },
      ],
      load: async () => (await import("../cluster.ts")).recover,
    },
    {
      name: "move",
      operands: "NAME=ADDRESS,... [options]",
      short: "Moves members to new addresses",
      long: `Moves members one at a time while the cluster runs. Each machine must already have its new address. This
machine's member is changed directly. Every other member gets a join file for "etcdctl init --from", and this
command waits for it. If the CA of "etcdctl certs" is on this machine, the join files contain certificates for
the new addresses.

Use --offline if the addresses changed while all members were down. Run it on one machine and copy its join
files to the others, or run the same command on each machine.
`,
      flags: [
        { name: "offline", kind: "bool", help: "all machines have moved, and the members cannot reach each other" },
        tlsFlag,
        settingsFlag,
        caFlag,
        ...machineFlags.filter(({ name }) => name === "out"),
        sshCommandFlag,
        restartCommandFlag,
        { ...waitFlag, initial: "1h" },
      ],
      load: async () => (await import("../cluster.ts")).move,
    },
  ],
};
