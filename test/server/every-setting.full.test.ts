// Gives every setting unusual values. None may cause a stack trace, and what --check-config accepts must start.
// Accepted values of different settings share a start, which is bisected if it fails.
// @weight core
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { checkSettings } from "../../src/platform/config/index.ts";
import { findRow, settingNames } from "../../src/platform/config/table/settings-table.ts";
import { examineConfig } from "../../src/server/check-config/check-config.ts";
import { freeAddress } from "../support/addresses.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { tryStart } from "./start-outcome.ts";

const paths = ["", "./file", "./file/below", "./directory", "./missing/below", "./dangling", "./loop"];
const numbers = ["-1", "0", "1", "4294967295", "9223372036854775807"];
const durations = ["-1s", "0", "1ns", "2562047h"];
const valuesByKind: Readonly<Record<string, readonly string[]>> = {
  text: paths,
  list: [...paths, ","],
  switch: ["true", "false"],
  duration: durations,
  "URL list": ["", "unix://missing/below", "unix://file/below", "unix://file"],
};
const valuesByFlag: Readonly<Record<string, readonly string[]>> = {
  "auth-token": ["jwt", "jwt,sign-method=RS256,priv-key=./file", "jwt,sign-method=HS256,priv-key=./missing"],
  "audit-log": ["stderr"],
  "log-outputs": ["default,stderr", "/dev/null", "/dev/stderr", "file:///dev/null"],
  "cipher-suites": ["TLS_AES_128_GCM_SHA256", "TLS_RSA_WITH_RC4_128_SHA"],
  "auto-compaction-retention": [...numbers, ...durations],
  "feature-gates": ["AllAlpha=true", "AllBeta=false"],
};
/** These are only parsed: they select another program, or name other machines, on which the start would depend. */
const onlyParsed = /^--(version|check-config|proxy|discovery(-srv|-endpoints)?|distributed-tracing-address)=/;
const stackTrace = /(\n|\\n) {4}at |Node\.js v\d|\(node:\d+\) \w*Warning/;

function listFlags(): string[] {
  return settingNames.map(findRow).flatMap(({ flag, kind }) => {
    const usual = kind.name === "choice" ? kind.allowed.split(/[ ,"]+/) : (valuesByKind[kind.name] ?? numbers);
    return [...usual, ...(valuesByFlag[flag] ?? [])].map((value) => `--${flag}=${value}`);
  });
}

function enterNewDirectory(root: string): string {
  process.chdir(mkdtempSync(join(root, "start-")));
  writeFileSync("file", "text");
  mkdirSync("directory");
  symlinkSync("nowhere/below", "dangling");
  symlinkSync("loop", "loop");
  return process.cwd();
}

/** These settings would interfere with others, or hide their output. */
function isAlone(flag: string): boolean {
  return /^--(name|config-file|data-dir|wal-dir|log-outputs|audit-log|log-level|listen-metrics-urls)=/.test(flag);
}

for (const role of ["member", "proxy"] as const) {
  test(`a ${role} starts with every value that --check-config accepts, and prints no stack trace`, async (t) => {
    const [root, home] = [await temporaryDirectory(t), process.cwd()];
    t.after(() => process.chdir(home));
    const [client, peer, metrics, unused] = await Promise.all([
      freeAddress(),
      freeAddress(),
      freeAddress(),
      freeAddress(),
    ]);
    const base = [
      ...["--data-dir=data", `--listen-metrics-urls=http://${metrics}`, `--distributed-tracing-address=${unused}`],
      ...[`--listen-client-urls=http://${client}`, `--advertise-client-urls=http://${client}`],
      ...[`--listen-peer-urls=http://${peer}`, `--initial-advertise-peer-urls=http://${peer}`],
      ...(role === "proxy" ? ["--proxy=on", `--proxy-endpoints=http://${unused}`] : []),
    ];
    const toInput = (flags: readonly string[]) => ({ argv: [...base, ...flags], env: {}, readFile });
    const isValid = async (flags: readonly string[]) => (await checkSettings(toInput(flags))).errors.length === 0;
    const faults: string[] = [];
    const start = async (flags: readonly string[]): Promise<void> => {
      const cwd = enterNewDirectory(root);
      const { exitCode } = await examineConfig("text", toInput(flags));
      const address = flags[0]!.startsWith("--listen-metrics-urls") ? client : metrics;
      const { hasStarted, output } = await tryStart([...base, ...flags], { cwd, address });
      if ((hasStarted || (exitCode !== 0 && flags.length === 1)) && !stackTrace.test(output)) return;
      const [count, half] = [faults.length, flags.length >> 1];
      if (half > 0) for (const part of [flags.slice(0, half), flags.slice(half)]) await start(part);
      const isFault = exitCode === 0 || stackTrace.test(output);
      if (isFault && faults.length === count)
        faults.push(`${flags.join(" ")}: ${output.slice(stackTrace.exec(output)?.index ?? -300).slice(0, 300)}`);
    };

    enterNewDirectory(root);
    const [shared, single]: [string[][], string[][]] = [[], []];
    for (const flag of listFlags()) {
      if (!(await isValid([flag])) || onlyParsed.test(flag)) continue;
      if (isAlone(flag) || (await examineConfig("text", toInput([flag]))).exitCode !== 0) single.push([flag]);
      else await addToGroup(flag, { groups: shared, isValid });
    }
    t.diagnostic(`${shared.flat().length} values in ${shared.length} starts, and ${single.length} alone`);
    assert.ok(shared.flat().length > settingNames.length);
    for (const flags of [...shared, ...single]) await start(flags);
    assert.deepEqual(faults, []);
  });
}

async function addToGroup(
  flag: string,
  { groups, isValid }: { readonly groups: string[][]; isValid(flags: readonly string[]): Promise<boolean> },
): Promise<void> {
  const name = flag.slice(0, flag.indexOf("=") + 1);
  for (const group of groups) {
    if (group.some((other) => other.startsWith(name)) || !(await isValid([...group, flag]))) continue;
    group.push(flag);
    return;
  }
  groups.push([flag]);
}
