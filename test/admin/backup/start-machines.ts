import type { TestContext } from "node:test";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { Machine } from "./restored-member.ts";
import { ServiceManager } from "./service-manager.ts";

/** A running cluster of machines with a service each, and a directory for its backups. */
export async function startMachines(t: TestContext, ...names: readonly string[]) {
  const directory = await temporaryDirectory(t);
  const services = await ServiceManager.start(t, directory);
  const place = await BackupPlace.make(t);
  return { services, place, machines: await Machine.start(names, { t, directory, services }) };
}
