// Which of the installed units reads a settings file.
import { basename, dirname } from "node:path";
import { serviceFiles } from "../platform/config/index.ts";

/** Makes `etcd --check-config` examine this unit in place of etcd.service. Only etcdctl sets it. */
export const checkedUnitVariable = "APPLIANCE_CHECKED_UNIT";

/** A unit of any name can stand in place of a settings file, since its settings may have no file. */
export function isUnitFile(file: string): boolean {
  return file.endsWith(".service");
}

/** The service that reads a settings file; undefined for a file that none of the installed units reads. */
export function findUnitName(file: string): string | undefined {
  if (isUnitFile(file)) return basename(file, ".service");
  if (serviceFiles.includes(file)) return "etcd";
  const isInstance = dirname(file) === dirname(serviceFiles[0]!) && file.endsWith(".conf");
  return isInstance ? `etcd@${basename(file, ".conf")}` : undefined;
}

/** Returns the variables that the unit `etcd@NAME` sets before it reads this file, or none for other files. */
export function listInstanceVariables(file: string): Record<string, string> {
  const name = findUnitName(file)?.match(/^etcd@(.+)/)?.[1];
  return name === undefined ? {} : { ETCD_NAME: name, ETCD_DATA_DIR: `/var/lib/etcd/${name}` };
}
