import type { Command, Flag } from "../../../platform/cli/index.ts";
import { watchFlags } from "./nested.ts";

export const txn: Command = {
  name: "txn",
  operands: "[options]",
  short: "Txn processes all the requests in one transaction",
  flags: [{ name: "interactive", short: "i", kind: "bool", help: "Input transaction in interactive mode" }],
  load: async () => (await import("../txn.ts")).txn,
};

export const compaction: Command = {
  name: "compaction",
  operands: "[options] <revision>",
  short: "Compacts the event history in etcd",
  flags: [
    { name: "physical", kind: "bool", help: "'true' to wait for compaction to physically remove all old revisions" },
  ],
  load: async () => (await import("../kv.ts")).compact,
};

export const watch: Command = {
  name: "watch",
  operands: "[options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
  short: "Watches events stream on keys or prefixes",
  flags: watchFlags,
  load: async () => (await import("../watch.ts")).watch,
};

export const lease: Command = {
  name: "lease",
  operands: "<subcommand>",
  short: "Lease related commands",
  commands: [
    {
      name: "grant",
      operands: "<ttl>",
      short: "Creates leases",
      load: async () => (await import("../lease.ts")).grant,
    },
    {
      name: "revoke",
      operands: "<leaseID>",
      short: "Revokes leases",
      load: async () => (await import("../lease.ts")).revoke,
    },
    {
      name: "timetolive",
      operands: "<leaseID> [options]",
      short: "Get lease information",
      flags: [{ name: "keys", kind: "bool", help: "Get keys attached to this lease" }],
      load: async () => (await import("../lease.ts")).timeToLive,
    },
    { name: "list", short: "List all active leases", load: async () => (await import("../lease.ts")).list },
    {
      name: "keep-alive",
      operands: "[options] <leaseID>",
      short: "Keeps leases alive (renew)",
      flags: [
        { name: "once", kind: "bool", help: "Resets the keep-alive time to its original value and exits immediately" },
      ],
      load: async () => (await import("../lease.ts")).keepAlive,
    },
  ],
};

export const lock: Command = {
  name: "lock",
  operands: "<lockname> [exec-command arg1 arg2 ...]",
  short: "Acquires a named lock",
  flags: [{ name: "ttl", kind: "int", initial: "10", help: "timeout for session" }],
  load: async () => (await import("../concurrency.ts")).lock,
};

export const elect: Command = {
  name: "elect",
  operands: "<election-name> [proposal]",
  short: "Observes and participates in leader election",
  flags: [{ name: "listen", short: "l", kind: "bool", help: "observation mode" }],
  load: async () => (await import("../concurrency.ts")).elect,
};

// Commands that upstream etcdctl does not have: the history of a key, and keys as paths.

export const history: Command = {
  name: "history",
  isOwn: true,
  operands: "[options] <key>",
  short: "Lists the remaining revisions of a key",
  long: `Prints revision, change, size of the value, user and time, oldest first. User and time come from the audit logs of the
servers (etcd --audit-log).
`,
  flags: [{ name: "audit-log", kind: "strings", help: "Audit logs of the members; - for standard input" }],
  load: async () => (await import("../history.ts")).history,
};

const separator: Flag = {
  name: "separator",
  kind: "string",
  initial: "/",
  help: "Separator between the levels of a key",
};
const revision: Flag = { name: "rev", kind: "int", help: "Specify the kv revision" };

export const ls: Command = {
  name: "ls",
  isOwn: true,
  operands: "[options] [prefix]",
  short: "Lists one level of the keys with a prefix",
  long: `Prints each key below the prefix up to the next separator, once. Lines that end in the separator have more keys below them.
`,
  flags: [separator, revision],
  load: async () => (await import("../levels.ts")).ls,
};

export const tree: Command = {
  name: "tree",
  isOwn: true,
  operands: "[options] [prefix]",
  short: "Prints the keys with a prefix as a tree",
  flags: [separator, revision, { name: "depth", kind: "uint", help: "Levels to print; 0 prints all" }],
  load: async () => (await import("../levels.ts")).tree,
};

export const du: Command = {
  name: "du",
  isOwn: true,
  operands: "[options] [prefix]",
  short: "Counts bytes and keys by prefix",
  long: `Counts the bytes of keys and their current values, without the backend's overhead. Reads every value.
With --history, each revision that is not compacted counts as a key, which shows what fills the database.
`,
  flags: [
    separator,
    revision,
    { name: "depth", kind: "uint", initial: "1", help: "Levels to list separately; deeper keys are added to them" },
    { name: "history", kind: "bool", help: "Also count earlier revisions and deleted keys" },
  ],
  load: async () => (await import("../levels.ts")).du,
};

export const makeMirror: Command = {
  name: "make-mirror",
  operands: "[options] <destination>",
  short: "Makes a mirror at the destination etcd cluster",
  flags: [
    { name: "prefix", kind: "string", help: "Key-value prefix to mirror" },
    { name: "rev", kind: "int", help: "Specify the kv revision to start to mirror" },
    {
      name: "max-txn-ops",
      kind: "uint",
      initial: "128",
      help: "Maximum number of operations permitted in a transaction during syncing updates.",
    },
    {
      name: "dest-prefix",
      kind: "string",
      help: "destination prefix to mirror a prefix to a different prefix in the destination cluster",
    },
    { name: "no-dest-prefix", kind: "bool", help: "mirror key-values to the root of the destination cluster" },
    {
      name: "dest-cert",
      kind: "string",
      help: "Identify secure client using this TLS certificate file for the destination cluster",
    },
    { name: "dest-key", kind: "string", help: "Identify secure client using this TLS key file" },
    {
      name: "dest-cacert",
      kind: "string",
      help: "Verify certificates of TLS enabled secure servers using this CA bundle",
    },
    {
      name: "dest-insecure-transport",
      kind: "bool",
      initial: "true",
      help: "Disable transport security for client connections",
    },
    {
      name: "dest-user",
      kind: "string",
      help: "Destination username[:password] for authentication (prompt if password is not supplied)",
    },
    {
      name: "dest-password",
      kind: "string",
      help: "Destination password for authentication (if this option is used, --user option shouldn't include password)",
    },
  ],
  load: async () => (await import("../mirror.ts")).makeMirror,
};
