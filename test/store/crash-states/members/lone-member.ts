// A cluster of one: recorded through all its starts and stops, and started again on each state that a cut can leave.
import { join } from "node:path";
import { freeAddress } from "../../../support/addresses.ts";
import type { History } from "../clients/history.ts";
import { RecordedDirectory } from "../recorder/recorder.ts";
import type { Recording, Workbench } from "../workload.ts";
import { findStoreProblems } from "./found-store.ts";
import { Server, type ServerOptions } from "./server.ts";

/** Nobody connects to it, so the member can listen on another port after each start. */
const advertised = "http://localhost:2380";
/** Prefix of the failure message for a member that rejects its data. */
export const doesNotStart = "does not start";

export class LoneMember {
  readonly directory: RecordedDirectory;
  readonly #workbench: Workbench;
  readonly #flags: readonly string[];

  constructor(workbench: Workbench, flags: readonly string[] = []) {
    this.#workbench = workbench;
    this.#flags = flags;
    this.directory = new RecordedDirectory(workbench.recorder, join(workbench.scratch, "member"));
  }

  /** @throws {Error} If it does not start */
  start(variables: Readonly<Record<string, string>> = {}): Promise<Server> {
    const { bin } = this.#workbench;
    const { path, env } = this.directory;
    return startAlone({ bin, dataDir: join(path, "data"), flags: this.#flags, env: { ...env, ...variables } });
  }

  recording(history: History, { isDamaged = false } = {}): Recording {
    const options = { bin: this.#workbench.bin, flags: this.#flags, history, isDamaged };
    return {
      directories: [this.directory],
      check: ([path], cutMs) => checkAlone(join(path!, "data"), { ...options, cutMs }),
    };
  }
}

async function spawnAlone(options: ServerOptions): Promise<Server> {
  const flags = [
    "--listen-peer-urls",
    `http://${await freeAddress()}`,
    "--initial-advertise-peer-urls",
    advertised,
    "--initial-cluster",
    `default=${advertised}`,
    ...options.flags,
  ];
  return Server.spawn({ ...options, flags });
}

/** @throws {Error} If it does not start */
export async function startAlone(options: ServerOptions): Promise<Server> {
  const server = await spawnAlone(options);
  if (await server.ready()) return server;
  await server.end("SIGKILL");
  throw new Error(`${options.bin}/etcd does not start:\n${server.problem}`);
}

interface CheckOptions {
  readonly bin: string;
  readonly flags: readonly string[];
  readonly history: History;
  readonly cutMs: number;
  /** The workload itself has damaged the data, so a repair is expected. */
  readonly isDamaged?: boolean;
}

/** Starts the member, compares it with the history, and writes once more. */
export async function checkAlone(dataDir: string, options: CheckOptions): Promise<string[]> {
  const { bin, flags, history, cutMs, isDamaged } = options;
  const server = await spawnAlone({ bin, dataDir, flags });
  try {
    if (!(await server.ready())) return [`${doesNotStart}: ${server.problem}`];
    return [
      ...(await findStoreProblems(server.client, { history, cutMs })),
      ...(isDamaged ? [] : server.damageReports),
    ];
  } catch (error) {
    return [`${(error as Error).message}; ${server.problem}`];
  } finally {
    await server.end("SIGKILL");
    server.keepLog();
  }
}
