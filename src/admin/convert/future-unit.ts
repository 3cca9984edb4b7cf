// The unit as it will be after the conversion. systemd loads a copy of it under another name, and so decides itself
// what the unit means and whether it can start.

import { randomBytes } from "node:crypto";
import { readFile, rm, writeFile } from "node:fs/promises";
import { errorMessage, type Finding } from "../../platform/base/index.ts";
import { parseStringList, type Settings, splitPair } from "../../platform/config/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { checkMachine } from "../check-conf.ts";
import { AdminError } from "../error.ts";
import type { Environment } from "../run-child.ts";
import { checkedUnitVariable, readJournalTail, readUnit, runSystemctl, showUnit } from "../service.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { findKeptUpstream } from "./kept-upstream.ts";

const packagedUnitPath = "/usr/lib/systemd/system/etcd.service";

/** These run commands, supervise a server, or act when the unit stops. */
const lifecycleSetting =
  /^(Exec(Condition|Start|Reload|Stop)\w*|Type|ExitType|Restart\w*|Watchdog\w+|Timeout\w+|PIDFile|BusName|Sockets|\w+Action|RemainAfterExit|RemoveIPC|Standard\w+)\s*=/;

/** The lines of a unit's [Service] sections, with the specifiers for its name replaced by those of etcd.service. */
export function listServiceLines(text: string): string[] {
  const names: Readonly<Record<string, string>> = { "%n": "etcd.service", "%N": "etcd", "%p": "etcd", "%P": "etcd" };
  const joined = text.replace(/^[ \t]*[#;].*\r?\n?/gm, "").replace(/[ \t]*\\\r?\n[ \t]*/g, " ");
  const lines: string[] = [];
  let section = "";
  for (const line of joined.split("\n").map((one) => one.trim())) {
    if (line.startsWith("[")) section = line;
    else if (section === "[Service]" && line !== "") lines.push(line.replace(/%./g, (one) => names[one] ?? one));
  }
  return lines;
}

export async function readFutureLines(): Promise<string[]> {
  const shown = new Map((await showUnit("etcd", ["FragmentPath", "DropInPaths"])).map(splitPair));
  const fragment = (await findKeptUpstream()).hasStandardUnit ? packagedUnitPath : shown.get("FragmentPath")!;
  const paths = [fragment, ...parseStringList(shown.get("DropInPaths") ?? "")];
  return (await Promise.all(paths.map((path) => readFile(path, "utf8")))).flatMap(listServiceLines);
}

/** systemd loads a unit with a new name without a daemon-reload, which would apply the operator's pending edits. */
async function withUnit<Result>(lines: readonly string[], use: (name: string) => Promise<Result>): Promise<Result> {
  const name = `etcd-trial-${randomBytes(4).toString("hex")}`;
  const path = `/run/systemd/system/${name}.service`;
  const head = ["[Unit]", "Description=Trial of etcd.service", "CollectMode=inactive-or-failed", "[Service]"];
  await writeFile(path, `${[...head, ...lines].join("\n")}\n`, { flag: "wx", mode: 0o600 });
  return use(name).finally(() => rm(path));
}

interface Machine {
  readonly settingsFile: string;
  readonly env: Environment;
}

/** The settings of the appliance's first start, and what `etcd --check-config` finds in them. @throws {AdminError} */
export async function inspectFutureUnit(
  present: MachineConfig,
  { settingsFile, env }: Machine,
): Promise<{ readonly config: MachineConfig; readonly findings: readonly Finding[] }> {
  // An outdated unit is a finding of its own.
  if (present.unit.properties?.get("NeedDaemonReload") !== "no" || !(await findKeptUpstream()).hasStandardUnit) {
    return { config: present, findings: (await checkMachine(settingsFile, env)).findings };
  }
  return withUnit(await readFutureLines(), async (name) => {
    const unit = await readUnit(name);
    if (unit === undefined) throw new AdminError(`systemd cannot load a copy of ${packagedUnitPath}`);
    const { findings } = await checkMachine(settingsFile, { ...env, [checkedUnitVariable]: name });
    return { config: await MachineConfig.read(settingsFile, unit), findings };
  });
}

/** Its arguments are the program, and then pairs of an operator of test(1) and a path. */
const trialScript = `"$0" --version >/dev/null || exit
while [ $# -gt 0 ]; do test "$1" "$2" || { echo "the service cannot use $2" >&2; exit 1; }; shift 2; done`;

/**
 * Runs `etcd --version`, and tests the member's files, with the future unit's account, directories and sandbox.
 * @param added - the lines of the drop-in that the conversion is going to write
 * @throws {AdminError}
 */
export async function tryFutureUnit(
  settings: Settings,
  { program, added }: { readonly program: string; readonly added: readonly string[] },
): Promise<undefined> {
  const words = ["-c", trialScript, program];
  for (const [name, path] of Object.entries(settings)) {
    // systemd shows a unit's credentials only to that unit.
    if (!/^(data|wal)Dir$|File$/.test(name) || typeof path !== "string" || path.startsWith("/run/credentials/"))
      continue;
    if (path !== "" && (await pathExists(path))) words.push(name.endsWith("Dir") ? "-w" : "-r", path);
  }
  const lines = [
    ...[...(await readFutureLines()), ...added].filter((line) => !lifecycleSetting.test(line)),
    "Type=oneshot",
    "TimeoutStartSec=60",
    // The running member has the same directory.
    "RuntimeDirectoryPreserve=yes",
    `ExecStart=/bin/sh ${words.map((word) => JSON.stringify(word).replace(/[%$]/g, "$&$&")).join(" ")}`,
  ];
  await withUnit(lines, (name) =>
    runSystemctl(["start", name]).catch(async (cause: unknown) => {
      const reason = (await readJournalTail(name)) || errorMessage(cause);
      throw new AdminError(`nothing was changed, as it fails:\n${reason}`, { cause });
    }),
  );
}
