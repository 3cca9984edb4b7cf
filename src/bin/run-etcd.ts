// argv -> settings -> start -> exit code. Code for more than the settings is loaded only when a member starts.
import { readFile, writeFile } from "node:fs/promises";
import { ConfigError, resolveSettings } from "../config/index.ts";
import { keepSecrets } from "./keep-secrets.ts";

/** First arguments that select a subprogram instead of a member. */
const subPrograms: readonly (string | undefined)[] = ["gateway", "grpc-proxy"];

export async function runEtcd(): Promise<void> {
  const argv = keepSecrets();
  if (subPrograms.includes(argv[0])) {
    const { runSubProgram } = await import("./sub-programs.ts");
    runSubProgram(argv);
    return;
  }
  const input = { argv, env: process.env, readFile };
  let canHeal = false;
  try {
    const resolution = await resolveSettings(input);
    canHeal = true;
    if (resolution.kind === "check") {
      const { checkConfig } = await import("./check-config/check-config.ts");
      process.exitCode = await checkConfig(resolution.form, input);
      return;
    }
    if (resolution.kind !== "run") {
      process.stdout.write(resolution.text);
      return;
    }
    // `ps` and `top` would show Node's name for the thread.
    await writeFile("/proc/self/comm", "etcd").catch(() => undefined);
    const { isProxy } = await import("./choose-role.ts");
    if (!(await isProxy(resolution.settings))) {
      const { runMember } = await import("./run-member.ts");
      if ((await runMember(resolution, input)) !== "cluster is full") return;
    }
    const { runProxy } = await import("./run-proxy.ts");
    await runProxy(resolution);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const { reportMistake } = await import("./settings-mistake.ts");
    process.exitCode = await reportMistake(error, input, canHeal);
  }
}
