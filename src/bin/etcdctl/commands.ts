// The command table of etcdctl. Each entry names the module that does the work; only the one that runs is loaded.

import { withWaitNotes } from "../../admin/waiting.ts";
import { apiVersion, etcdVersion } from "../../platform/base/index.ts";
import {
  type CliIo,
  type Command,
  completionCommand,
  exitCodes,
  helpCommand,
  optionsCommand,
  runProgram,
  versionCommand,
} from "../../platform/cli/index.ts";
import { fromAdminError } from "./admin-adapter.ts";
import {
  alarm,
  backup,
  check,
  defrag,
  doctor,
  downgrade,
  endpoint,
  init,
  member,
  moveLeader,
  snapshot,
} from "./commands/cluster.ts";
import { cluster } from "./commands/cluster-tasks.ts";
import { compaction, du, elect, history, lease, lock, ls, makeMirror, tree, txn, watch } from "./commands/keys.ts";
import { del, get, put } from "./commands/nested.ts";
import { certs, restore, undo, webConsole } from "./commands/operations.ts";
import { auth, role, user } from "./commands/users.ts";
import { globalFlags } from "./global-flags.ts";

const migrate: Command = {
  name: "migrate",
  short: "Migrates keys in a v2 store to a mvcc store",
  flags: [
    { name: "no-ttl", kind: "bool", help: "Do not convert TTL keys" },
    { name: "data-dir", kind: "string", help: "Path to the data directory" },
    { name: "wal-dir", kind: "string", help: "Path to the WAL directory" },
    { name: "transformer", kind: "string", help: "Path to the user-provided transformer program" },
  ],
  load: async () => (await import("./maintenance.ts")).migrate,
};

const groups: Readonly<Record<string, readonly Command[]>> = {
  "SET UP AND OPERATE": [init, doctor, cluster, certs, webConsole],
  "BACK UP AND RESTORE": [backup, restore, undo, snapshot, makeMirror],
  KEYS: [get, put, del, txn, watch, ls, tree, du, history, lease, lock, elect],
  USERS: [auth, user, role],
  MAINTENANCE: [member, endpoint, alarm, compaction, defrag, moveLeader, downgrade, check, migrate],
  OTHER: [optionsCommand, versionCommand("etcdctl"), completionCommand("etcdctl"), helpCommand("etcdctl")],
};

export const etcdctl: Command = {
  name: "etcdctl",
  short: "A simple command line client for etcd3.",
  sharedFlags: globalFlags,
  commands: Object.entries(groups).flatMap(([group, commands]) => commands.map((command) => ({ ...command, group }))),
};

/** Runs `etcdctl <argv…>` and returns the exit code. */
export async function runEtcdctl(argv: readonly string[], io: CliIo): Promise<number> {
  const api = io.env.ETCDCTL_API ?? "";
  if (api !== "" && api !== "3") {
    const text =
      api === "2"
        ? "API version 2 is not supported: use etcdctl of etcd 3.4, or curl"
        : `unsupported API version: ${api}`;
    io.stderr.write(`${text}\n`);
    return exitCodes.error;
  }
  const program = { root: etcdctl, version: etcdVersion, apiVersion, convertError: fromAdminError };
  return withWaitNotes(
    (line) => io.stderr.write(`      ${line}\n`),
    () => runProgram(program, argv, io),
  );
}
