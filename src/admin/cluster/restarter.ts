// How a member's process is restarted: by systemd on this machine, by the operator's command on others, or by the
// operator.

import { readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isThisMachine } from "../../platform/address/index.ts";
import { readHostSettings } from "../certs/host-settings.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError } from "../error.ts";
import { type Host, serviceFile } from "../init/plan.ts";
import type { MemberReport } from "../observe/member-report.ts";
import type { Reporter } from "../reporter.ts";
import type { Environment } from "../run-child.ts";
import { explainStart } from "../service.ts";
import { system } from "../system.ts";
import { findUnitName } from "../unit-name.ts";
import { expandCommand, type OtherMachines } from "./other-machines.ts";

const restartWords = ["systemctl", "restart", "etcd"];
export const checkWords: readonly string[] = ["etcd", "--check-config"];

export function toHost({ name, host }: Pick<MemberReport, "name" | "host">): Host {
  return { name, address: host };
}

type Place = Pick<MemberReport, "name" | "host" | "shown">;

export interface RestarterOptions {
  /** A shell command that restarts a remote member, with `{host}` and `{name}`; empty if the operator does it. */
  readonly restartCommand: string;
  readonly env: Environment;
}

export interface Restarter {
  /** The member's unit, if it is on this machine. */
  findUnit(member: Place): string | undefined;
  /** Returns the restart command to show in the plan, or undefined if the operator must restart the member. */
  commandFor(member: Place): string | undefined;
  /** Over SSH, checks that the machine is reachable, and that an appliance's settings would start. */
  check(member: Place, isAppliance: boolean): Promise<void>;
  /** @throws {AdminError} if the command fails */
  restart(member: Place, reporter: Reporter): Promise<void>;
}

export async function createRestarter(
  { restartCommand: given, env }: RestarterOptions,
  machines: OtherMachines,
): Promise<Restarter> {
  const units = await findLocalUnits();
  const findUnit = ({ host, name }: Place) => (isThisMachine(host) ? units.get(name) : undefined);
  const commandFor = (member: Place) => {
    const unit = findUnit(member);
    if (unit !== undefined) return `systemctl restart ${unit}`;
    if (given !== "") return expandCommand(given, member);
    return machines.hasSsh ? machines.formatCommand(toHost(member), restartWords) : undefined;
  };
  const isBySsh = (member: Place): boolean => findUnit(member) === undefined && given === "" && machines.hasSsh;
  return {
    findUnit,
    async check(member, isAppliance) {
      if (isBySsh(member)) await machines.check(toHost(member), isAppliance ? checkWords : ["true"]);
    },
    commandFor,
    async restart(member, reporter) {
      const command = commandFor(member);
      if (isBySsh(member)) return machines.run(toHost(member), restartWords, reporter);
      if (command === undefined) {
        reporter.info("restart it there, for example with: systemctl restart etcd");
        return;
      }
      const [unit, running] = [
        findUnit(member),
        system().runChild(["/bin/sh", "-c", command], env, { isDiagnostic: true }),
      ];
      const end = await (unit === undefined ? running : explainStart(unit, running));
      if (end.kind === "succeeded") return recordChange(`${member.name} is restarted`);
      throw new AdminError(`"${command}" failed: ${end.text}`);
    },
  };
}

/** The units of this machine's members, by the name of the member. */
async function findLocalUnits(): Promise<ReadonlyMap<string, string>> {
  const directory = dirname(serviceFile);
  const files = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith(".conf"));
  const units = new Map<string, string>();
  for (const file of files.map((name) => join(directory, name))) {
    const unit = findUnitName(file)!;
    // The unit etcd@NAME names its member NAME, unless the settings file sets another name.
    const settings = await readHostSettings(file).catch(() => undefined);
    const isNamed = settings?.name !== undefined && settings.name !== "default";
    const name = isNamed || unit === "etcd" ? settings?.name : unit.replace("etcd@", "");
    if (name !== undefined) units.set(name, unit);
  }
  return units;
}
