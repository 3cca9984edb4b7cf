// A member whose data directory outlives its process: it can be killed at any moment and started again.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdProcess, loneMemberFlags } from "../../support/etcd-process.ts";
import { getText } from "../../support/get-text.ts";
import { ownCommand } from "../../support/own-command.ts";
import { upstreamEtcd } from "../../support/upstream.ts";

const readyPollMs = 5;

/** ETCD_TEST_SUBJECT=upstream checks the tests themselves: upstream etcd must pass those that only need durability. */
const command: readonly string[] = process.env.ETCD_TEST_SUBJECT === "upstream" ? [upstreamEtcd] : ownCommand("etcd");

export class MemberProcess extends EtcdProcess {
  /** `<host>:<port>` of the client listener. */
  readonly endpoint: string;

  private constructor(args: readonly string[], { endpoint, env }: { endpoint: string; env: NodeJS.ProcessEnv }) {
    super([...command, ...args], { env: { ...process.env, ...env } });
    this.endpoint = endpoint;
  }

  /** Starts the program and returns at once. The caller has to stop it. */
  static async spawn(
    dataDir: string,
    extraArgs: readonly string[] = [],
    env: NodeJS.ProcessEnv = {},
  ): Promise<MemberProcess> {
    const endpoint = await freeAddress();
    const flags = loneMemberFlags(endpoint, await freeAddress());
    return new MemberProcess(["--data-dir", dataDir, ...flags, ...extraArgs], { endpoint, env });
  }

  /** Starts it and waits until it is healthy. */
  static async start(dataDir: string, extraArgs: readonly string[] = []): Promise<MemberProcess> {
    const member = await MemberProcess.spawn(dataDir, extraArgs);
    try {
      await member.ready();
    } catch (error) {
      await member.kill();
      throw error;
    }
    return member;
  }

  /** @throws {Error} With its log, if it exits or is not healthy in time. */
  ready(): Promise<void> {
    const isHealthy = async () => (await getText(`http://${this.endpoint}/health`))?.status === 200;
    return this.waitUntilReady(isHealthy, { everyMs: readyPollMs });
  }
}

/** A directory for one test's data, on the disk with the machine's temporary files. */
export async function temporaryDirectory(): Promise<{ path: string; remove(): Promise<void> }> {
  const path = await mkdtemp(join(tmpdir(), "etcd-durability-"));
  return { path, remove: () => rm(path, { recursive: true, force: true }) };
}
