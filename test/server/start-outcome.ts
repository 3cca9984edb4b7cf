import { spawn } from "node:child_process";
import { once } from "node:events";
import { eventually } from "../support/cluster/eventually.ts";
import { ownCommand } from "../support/own-command.ts";

export interface StartOutcome {
  readonly hasStarted: boolean;
  readonly output: string;
}

interface Start {
  readonly cwd: string;
  /** `host:port` of a plain listener with /metrics. The log may be anywhere, so that shows the end of the start. */
  readonly address: string;
}

/** Runs etcd until it serves or exits. @throws {Error} if it does neither */
export async function tryStart(flags: readonly string[], { cwd, address }: Start): Promise<StartOutcome> {
  const [program, ...args] = ownCommand("etcd");
  const child = spawn(program, [...args, ...flags], { cwd });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => {
      output += chunk;
    });
  }
  const closed = once(child, "close");
  let hasStarted = false;
  try {
    await eventually(`etcd ${flags.join(" ")} serves or exits`, async () => {
      if (child.exitCode !== null || child.signalCode !== null) return true;
      await (await fetch(`http://${address}/metrics`, { signal: AbortSignal.timeout(5_000) })).arrayBuffer();
      hasStarted = true;
      return true;
    });
  } finally {
    child.kill("SIGKILL");
    await closed;
  }
  return { hasStarted, output };
}
