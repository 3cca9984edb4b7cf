// A unit as it will be after the conversion. systemd loads a copy of it under another name, and so decides itself what
// the unit means and whether it can start.

import { randomBytes } from "node:crypto";
import { readFile, rm, writeFile } from "node:fs/promises";
import { errorMessage } from "../../platform/base/index.ts";
import { parseStringList, type Settings } from "../../platform/config/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { AdminError } from "../error.ts";
import { readJournalTail, runSystemctl } from "../service.ts";
import type { MachineConfig } from "../settings/machine-config.ts";

/** These run commands, supervise a server, or act when the unit stops. */
const lifecycleSetting =
  /^(Exec(Condition|Start|Reload|Stop)\w*|Type|ExitType|Restart\w*|Watchdog\w+|Timeout\w+|PIDFile|BusName|Sockets|\w+Action|RemainAfterExit|RemoveIPC|Standard\w+)\s*=/;

/** The lines of a unit's [Service] sections, with the specifiers for its name resolved. */
export function listServiceLines(text: string, unit: string): string[] {
  const [prefix = "", instance = ""] = unit.split("@");
  const unescaped = (part: string): string =>
    part.replaceAll("-", "/").replace(/\\x(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
  const names: Readonly<Record<string, string>> = {
    "%n": `${unit}.service`,
    "%N": unit,
    "%p": prefix,
    "%P": unescaped(prefix),
    "%i": instance,
    "%I": unescaped(instance),
  };
  const joined = text.replace(/^[ \t]*[#;].*\r?\n?/gm, "").replace(/[ \t]*\\\r?\n[ \t]*/g, " ");
  const lines: string[] = [];
  let section = "";
  for (const line of joined.split("\n").map((one) => one.trim())) {
    if (line.startsWith("[")) section = line;
    else if (section === "[Service]" && line !== "") lines.push(line.replace(/%./g, (one) => names[one] ?? one));
  }
  return lines;
}

/** The unit's file, and then its drop-ins. */
export function listUnitFiles({ unit: { properties } }: MachineConfig): string[] {
  return [properties?.get("FragmentPath") ?? "", ...parseStringList(properties?.get("DropInPaths") ?? "")];
}

export async function readServiceLines(paths: readonly string[], unit: string): Promise<string[]> {
  const texts = await Promise.all(paths.map((path) => readFile(path, "utf8")));
  return texts.flatMap((text) => listServiceLines(text, unit));
}

/** systemd loads a unit with a new name without a daemon-reload, which would apply the operator's pending edits. */
export async function withUnit<Result>(
  lines: readonly string[],
  use: (name: string) => Promise<Result>,
): Promise<Result> {
  const name = `etcd-trial-${randomBytes(4).toString("hex")}`;
  const path = `/run/systemd/system/${name}.service`;
  const head = ["[Unit]", "Description=Trial of a unit for etcd", "CollectMode=inactive-or-failed", "[Service]"];
  await writeFile(path, `${[...head, ...lines].join("\n")}\n`, { flag: "wx", mode: 0o600 });
  return use(name).finally(() => rm(path));
}

/** Its arguments are the program, and then pairs of an operator of test(1) and a path. */
const trialScript = `"$0" --version >/dev/null || exit
while [ $# -gt 0 ]; do test "$1" "$2" || { echo "the service cannot use $2" >&2; exit 1; }; shift 2; done`;

/**
 * Runs `etcd --version`, and tests the member's files, with the account, directories and sandbox of these lines.
 * @throws {AdminError}
 */
export async function tryUnit(
  serviceLines: readonly string[],
  { program, settings }: { readonly program: string; readonly settings: Settings },
): Promise<undefined> {
  const words = ["-c", trialScript, program];
  for (const [name, path] of Object.entries(settings)) {
    // systemd shows a unit's credentials only to that unit.
    if (!/^(data|wal)Dir$|File$/.test(name) || typeof path !== "string" || path.startsWith("/run/credentials/"))
      continue;
    if (path !== "" && (await pathExists(path))) words.push(name.endsWith("Dir") ? "-w" : "-r", path);
  }
  const lines = [
    ...serviceLines.filter((line) => !lifecycleSetting.test(line)),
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
