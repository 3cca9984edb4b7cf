// etcdctl cluster check-settings: validates a new /etc/default/etcd before configuration management installs it.

import { readFile } from "node:fs/promises";
import { isExactText } from "../../platform/base/index.ts";
import {
  checkSettings,
  decodeServiceFile,
  readServiceSettings,
  scanAssignments,
  serviceFiles,
} from "../../platform/config/index.ts";
import { AdminError, ioFailure } from "../error.ts";
import { serviceFile } from "../init/plan.ts";
import { checkStartable } from "../settings/check-startable.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import type { LocalOptions } from "./options.ts";

/** @returns warnings @throws {AdminError} if etcd could not start with these variables on top of its settings file */
export async function checkOverrides(
  path: string,
  { env, settingsFile }: Pick<LocalOptions, "env" | "settingsFile">,
): Promise<string[]> {
  const overrides = await readFile(path).catch(({ message }: Error) => {
    throw ioFailure(`cannot read ${path}: ${message}`);
  });
  const file = decodeServiceFile(path, overrides);
  const { text, systemdText = text } = file;
  const assignments = scanAssignments(systemdText).filter(({ name }) => /^[A-Z_]\w*$/i.test(name));
  const garbled = assignments.find(({ value }) => !isExactText(value));
  if (garbled) throw new AdminError(`${path}:${garbled.line}: the value is not UTF-8; save the file in that encoding`);
  const notes = listStatementLines(text)
    .filter((line) => !assignments.some((one) => one.line === line))
    .map((line) => `warning: ${path}:${line} has no effect; expected NAME=value in UTF-8 without a byte-order mark`);

  // Errors in single values are found in the file alone, so that they name its lines.
  const { argv, environment } = readServiceSettings([file]);
  const alone = await checkSettings({ argv, env: {}, readFile }, environment);
  if (alone.resolution === undefined) throw new AdminError(alone.errors.map(({ message }) => message).join("\n"));
  for (const { message, fields } of environment.warnings) {
    const line = assignments.find(({ name }) => name === fields["environment-variable"])?.line;
    if (line !== undefined) notes.push(`warning: ${path}:${line}: ${message}: ${Object.values(fields).join(", ")}`);
  }

  const old = await MachineConfig.read(settingsFile);
  const isSecondFile = old.reads(serviceFiles[1]!) || (settingsFile === serviceFile && assignments.length > 0);
  const config = isSecondFile
    ? old.withFile(serviceFiles[1]!, overrides)
    : await old.edit(new Map(assignments.map(({ name, value }) => [name, value])));
  // The machine may have no addresses and certificates yet. etcdctl init then checks the rest.
  return old.isSetUp ? [...notes, ...(await checkStartable(config, { env }))] : notes;
}

/** The numbers of the lines that are not empty, a comment, or the continuation of a value. */
function listStatementLines(text: string): number[] {
  // The scanner skips a line without an equals sign, so each line is given one.
  return scanAssignments(text.replace(/^[ \t]*(?=[^\s#;][^=\n]*$)/gm, "X=")).map(({ line }) => line);
}
