// Resolves the settings, and starts a member or a proxy. All other code is imported only when it is needed.
import { readFile } from "node:fs/promises";
import { redactSecrets } from "../../platform/cli/index.ts";
import {
  ConfigError,
  listFileWarnings,
  listIgnoredRestrictions,
  readUnitFiles,
  resolveSettings,
  resolveUpstreamDataDir,
} from "../../platform/config/index.ts";
import type { ProcessWatchdog } from "../../platform/host/index.ts";

/** First arguments that select a subprogram instead of a member. */
const subPrograms: readonly (string | undefined)[] = ["gateway", "grpc-proxy"];

const untilExit = new Promise<never>(() => undefined);

/** Resolves with the exit code, unless a server runs: that exits the process itself. */
export async function runEtcd(): Promise<number> {
  const argv = redactSecrets();
  const input = { argv, env: process.env, readFile };
  // Only packaging/has-upstream-data sets this.
  if (process.env.APPLIANCE_PRINTS_DATA_DIR) {
    if (!subPrograms.includes(argv[0])) process.stdout.write((await resolveUpstreamDataDir(input)) ?? "");
    return 0;
  }
  if (subPrograms.includes(argv[0])) {
    const { runSubProgram } = await import("./sub-programs.ts");
    await becomeServer();
    // The exit is explicit because a failed start may leave listeners and timers that keep the process alive.
    process.exit(await runSubProgram(argv));
  }
  let isTransient = false;
  try {
    const resolution = await resolveSettings(input);
    if (resolution.kind === "run") {
      const warnings = [...listFileWarnings(await readUnitFiles(input)), ...resolution.warnings];
      const [ignored] = listIgnoredRestrictions(resolution.settings, warnings);
      if (ignored !== undefined) throw ignored;
    }
    isTransient = true;
    if (resolution.kind === "check") {
      const { checkConfig } = await import("../../server/check-config/check-config.ts");
      return await checkConfig(resolution.form, input);
    }
    if (resolution.kind !== "run") {
      process.stdout.write(resolution.text);
      return 0;
    }
    const watchdog = await becomeServer();
    const { isProxy } = await import("./choose-role.ts");
    if (!(await isProxy(resolution.settings))) {
      const { runMember } = await import("../../server/startup/run-member.ts");
      if ((await runMember(resolution, { environment: input, watchdog })) !== "cluster is full") return untilExit;
    }
    const { runProxy } = await import("./run-proxy.ts");
    await runProxy(resolution);
    return untilExit;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const { reportConfigError } = await import("./config-error.ts");
    return reportConfigError(error, input, isTransient);
  }
}

/**
 * The first step of every kind of server. Unless the unit has Type=notify, systemd expects pings from the beginning,
 * and a start may back off, import data or wait for other members for any length of time.
 */
async function becomeServer(): Promise<ProcessWatchdog> {
  const { nameProcess, RealClock, SystemdNotify } = await import("../../platform/host/index.ts");
  // The server warns of a missing module itself, once its log is open.
  const watchdog = new SystemdNotify({ clock: new RealClock(), log: { warn() {} }, env: process.env }).startWatchdog();
  await nameProcess("etcd");
  return watchdog;
}
