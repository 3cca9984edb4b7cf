import type { TestContext } from "node:test";
import { ServiceHost } from "../../support/hosts/service-host.ts";
import { ServiceManager } from "../../support/hosts/service-manager.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { BackupPlace } from "./etcdctl-backup.ts";

/** A running cluster of machines with a service each, and a directory for its backups. */
export async function startMachines(t: TestContext, ...names: readonly string[]) {
  const directory = await temporaryDirectory(t);
  const services = await ServiceManager.start(t, directory);
  const place = await BackupPlace.make(t);
  return { services, place, machines: await ServiceHost.start(names, { directory, services }) };
}
