import type { Captured } from "../../../src/admin/capture.ts";
import type { Host } from "./host.ts";

/** The part of `systemctl` that a restore uses. A machine without a service has no such program. */
export async function runServiceCommand(host: Host, [program, verb, option]: readonly string[]): Promise<Captured> {
  if (!host.hasService || program !== "systemctl") return { exitCode: 127, stdout: "", stderr: "not found" };
  if (verb === "start") host.start();
  if (verb === "stop") await host.stop().then(() => host.publishData());
  return {
    exitCode: verb === "is-failed" ? 1 : 0,
    stdout: option === "--property=LoadState" ? "loaded" : "",
    stderr: "",
  };
}
