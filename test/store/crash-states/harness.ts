// Shared by all workloads: the programs under test, the compiled recorder, and space for recordings and states.
import { accessSync, constants, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildFromSource } from "../../../scripts/build.ts";
import { compileRecorder } from "./recorder/recorder.ts";

export interface Harness {
  /** The directory with the programs. */
  readonly bin: string;
  /** The compiled record-files.c. */
  readonly recorder: string;
  readonly scratch: string;
  dispose(): void;
}

const built = process.env.APPLIANCE_TEST_BUILD;
const builtBin = built === undefined ? undefined : join(built, "bin");

const endings = [
  ["SIGINT", 130],
  ["SIGTERM", 143],
] as const;

/**
 * @param bin directory of programs that are already built; by default those of `npm test`, or else they are built from
 * the sources
 */
export async function openHarness(bin: string | undefined = builtBin): Promise<Harness> {
  const scratch = mkdtempSync(join(scratchParent(), "etcd-crash-states-"));
  const dispose = (): void => rmSync(scratch, { recursive: true, force: true });
  // It may be in memory, and take gigabytes.
  process.once("exit", dispose);
  for (const [signal, code] of endings) process.once(signal, () => process.exit(code));
  try {
    const recorder = compileRecorder(scratch);
    if (bin !== undefined) return { bin: resolve(bin), recorder, scratch, dispose };
    await buildFromSource(join(scratch, "dist"));
    return { bin: join(scratch, "dist", "bin"), recorder, scratch, dispose };
  } catch (error) {
    dispose();
    throw error;
  }
}

/** In memory if possible: syncs are only recorded, so a disk would only be slower. */
function scratchParent(): string {
  try {
    accessSync("/dev/shm", constants.W_OK);
    return "/dev/shm";
  } catch {
    return tmpdir();
  }
}
