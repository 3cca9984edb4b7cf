import { errorMessage } from "../base/index.ts";
import { exitCodes, QuietExit } from "./cli-error.ts";
import type { Flag } from "./flag.ts";
import type { FlagValues } from "./flag-values.ts";
import type { CliIo } from "./io.ts";

interface EnvironmentOptions {
  /** The prefix of the variables without its underscore, such as `ETCDCTL`. */
  readonly prefix: string;
  /** Flags that may be set by variables. */
  readonly flags: readonly Flag[];
  /** Other known variables with the prefix, which cause no warning. */
  readonly known?: readonly string[];
}

/**
 * Sets flags from variables: `--dial-timeout` from `ETCDCTL_DIAL_TIMEOUT`. Setting both a variable and its flag is a
 * fatal error; an unknown variable or a bad value causes a warning (etcd: pkg/flags/flag.go, which ignores bad values
 * silently).
 */
export function readEnvironment(
  io: CliIo,
  values: FlagValues,
  { prefix, flags, known = [] }: EnvironmentOptions,
): void {
  const expected = new Set(known);
  for (const { name } of flags) {
    const variable = `${prefix}_${name.toUpperCase().replaceAll("-", "_")}`;
    const text = io.env[variable] ?? "";
    if (values.isGiven(name)) {
      if (io.env[variable] === undefined) continue;
      const message =
        "conflicting environment variable is shadowed by corresponding command-line flag " +
        "(either unset environment variable or disable flag))";
      logLine(io, "fatal", message, variable);
      throw new QuietExit(exitCodes.error);
    }
    if (text === "") continue;
    expected.add(variable);
    try {
      values.set(name, text);
    } catch (error) {
      const reason = errorMessage(error);
      logLine(io, "warn", `invalid value of environment variable is ignored: ${reason}`, variable);
    }
  }
  for (const [variable, text] of Object.entries(io.env)) {
    if (!variable.startsWith(`${prefix}_`) || expected.has(variable)) continue;
    logLine(io, "warn", "unrecognized environment variable", `${variable}=${text}`);
  }
}

function logLine(io: CliIo, level: string, msg: string, variable: string): void {
  const ts = io.date().toISOString();
  const line = { level, ts, caller: "flags/flag.go", msg, "environment-variable": variable };
  io.stderr.write(`${JSON.stringify(line)}\n`);
}
