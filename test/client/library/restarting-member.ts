import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdProcess, fastDataParent, loneMemberFlags } from "../../support/etcd-process.ts";
import { type ServerKind, serverCommand } from "../../support/server.ts";

/** A member that is killed and started again with its data, at the same address. */
export class RestartingMember {
  readonly endpoint: string;
  readonly #command: readonly string[];
  #process: EtcdProcess;

  private constructor(endpoint: string, command: readonly string[]) {
    this.endpoint = endpoint;
    this.#command = command;
    this.#process = new EtcdProcess(command);
  }

  /** It may not serve yet: clients wait for it. It is killed when the test ends. */
  static async start(t: TestContext, kind: ServerKind): Promise<RestartingMember> {
    const dataDir = await mkdtemp(join(fastDataParent, "etcd-library-"));
    const own = { client: await freeAddress(), peer: await freeAddress() };
    const flags = [...loneMemberFlags(own.client, own.peer, own), "--data-dir", dataDir];
    const member = new RestartingMember(own.client, [...serverCommand(kind), ...flags]);
    t.after(async () => {
      await member.kill();
      await rm(dataDir, { recursive: true, force: true });
    });
    return member;
  }

  async kill(): Promise<void> {
    await this.#process.kill();
  }

  restart(): void {
    this.#process = new EtcdProcess(this.#command);
  }
}
