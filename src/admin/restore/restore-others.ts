// Restores the other members from the first one, by running `etcdctl restore --like` on their machines.
import { urlHost } from "../../platform/address/index.ts";
import type { ListedMember } from "../../platform/base/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import type { OtherMachines } from "../cluster/other-machines.ts";
import { AdminError } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import type { Environment } from "../run-child.ts";
import { findService } from "../service.ts";
import { checkStartable } from "../settings/check-startable.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { findUnitName } from "../unit-name.ts";
import type { RestorePlan } from "./plan-restore.ts";
import { formatMembers } from "./restored-members.ts";

type Members = Pick<RestorePlan, "members" | "others"> & { readonly settings: { readonly name: string } };

export class OtherMembers {
  readonly #machines: Pick<OtherMachines, "check" | "run">;
  readonly #first: string;
  readonly #others: readonly ListedMember[];

  constructor(machines: Pick<OtherMachines, "check" | "run">, { members, others, settings }: Members) {
    this.#machines = machines;
    this.#first = settings.name;
    this.#others = others.map((name) => members.find((member) => member.name === name)!);
  }

  /** @throws {AdminError} */
  async check(): Promise<void> {
    for (const member of this.#others) await this.#machines.check(toHost(member), this.#words(member, "--dry-run"));
  }

  /**
   * Restores one at a time, as a member limits how many copies of its store it sends. Those that cannot form a majority
   * yet do not wait, and get the command again at the end, which confirms that they are healthy.
   * @throws {AdminError} that says how to continue
   */
  async restore({ waitMs, reporter }: { readonly waitMs: number; readonly reporter: Reporter }): Promise<void> {
    const early = this.#others.slice(0, Math.floor((this.#others.length + 1) / 2) - 1);
    for (const [n, member] of [...this.#others, ...early].entries()) {
      reporter.info(`${n < this.#others.length ? "Restoring" : "Checking"} ${member.name}`);
      const words = this.#words(member, "--yes", `--wait=${n < early.length ? 0 : waitMs}ms`);
      await this.#machines.run(toHost(member), words, reporter).catch((cause: Error) => {
        const left = [...this.#others, ...early].slice(n).map(({ name }) => name);
        const advice = `${this.#first} is restored. To finish, repeat the command, or run on ${[...new Set(left)].join(" and ")}: etcdctl restore --like ${this.#first}`;
        throw new AdminError(`${cause.message}\n${advice}`, { cause });
      });
    }
  }

  #words(member: ListedMember, ...flags: readonly string[]): string[] {
    return ["etcdctl", "restore", `--like=${this.#first}`, `--as=${formatMembers([member])}`, ...flags];
  }
}

function toHost({ name, peerUrls }: ListedMember) {
  return { name, address: urlHost(peerUrls[0]!) };
}

interface Machine {
  readonly memberFile: string;
  readonly serviceName: string | undefined;
  readonly env: Environment;
}

/**
 * Runs on the other machine. Its data is not examined, since the restore replaces that.
 * @param expected - The member as `name=URL`.
 * @throws {AdminError} unless this machine has that member, and can start it
 */
export async function checkRestorable(expected: string, { memberFile, serviceName, env }: Machine): Promise<void> {
  const config = await MachineConfig.read(memberFile);
  config.requireReadable();
  const { name, initialAdvertisePeerUrls } = await readMemberSettings(config);
  const own = formatMembers([{ name, peerUrls: initialAdvertisePeerUrls.map(({ href }) => href) }]);
  if (own !== expected) throw new AdminError(`${memberFile} describes ${own}; expected ${expected}`);
  const unit = serviceName ?? findUnitName(memberFile);
  if (unit === undefined || (await findService(unit)) === undefined) {
    throw new AdminError("systemd does not run this member; restore each member on its machine, without --ssh-command");
  }
  await checkStartable(config, { env, clearsData: true, addsMember: true });
}
