// etcdctl cluster check-settings: validates a new /etc/default/etcd before configuration management installs it.

import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isExactText } from "../../platform/base/index.ts";
import { checkSettings, decodeServiceFile, scanAssignments, splitWords } from "../../platform/config/index.ts";
import { checkConf } from "../check-conf.ts";
import { AdminError, ioFailure } from "../error.ts";
import { formatFindings } from "../init/check-staged.ts";
import { existingConf } from "../init/conf-file.ts";
import { editConf, parseConf } from "../init/edit-conf.ts";
import { serviceFile } from "../init/plan.ts";
import { listInstanceVariables } from "../service.ts";
import type { LocalOptions } from "./options.ts";

/** @returns warnings @throws {AdminError} if etcd could not start with these variables on top of its settings file */
export async function checkOverrides(
  path: string,
  { env, settingsFile }: Pick<LocalOptions, "env" | "settingsFile">,
): Promise<string[]> {
  const overrides = await readFile(path).catch(({ message }: Error) => {
    throw ioFailure(`cannot read ${path}: ${message}`);
  });
  const { text, systemdText = text } = decodeServiceFile(path, overrides);
  const assignments = scanAssignments(systemdText).filter(({ name }) => /^[A-Z_]\w*$/i.test(name));
  const garbled = assignments.find(({ value }) => !isExactText(value));
  if (garbled) throw new AdminError(`${path}:${garbled.line}: the value is not UTF-8; save the file in that encoding`);
  const notes = listStatementLines(text)
    .filter((line) => !assignments.some((one) => one.line === line))
    .map((line) => `warning: ${path}:${line} has no effect; expected NAME=value in UTF-8 without a byte-order mark`);

  const { bytes, kind } = await existingConf(settingsFile);
  const ofUnit =
    settingsFile === serviceFile ? { ETCD_DATA_DIR: "/var/lib/etcd/default" } : listInstanceVariables(settingsFile);
  const changes = new Map(Object.entries(ofUnit).filter(([name]) => !parseConf(bytes).has(name)));
  for (const { name, value } of assignments) changes.set(name, value);
  await using directory = await mkdtempDisposable(join(tmpdir(), "etcdctl-"));
  const combined = join(directory.path, "combined.conf");
  const content = editConf(bytes, changes);
  await writeFile(combined, content);
  /** Replaces places in the temporary file with those that the operator can edit. */
  const relocate = (message: string): string =>
    message.replace(new RegExp(`${RegExp.escape(combined)}(?::(\\d+))?`, "g"), (_, at: string | undefined) => {
      const name = scanAssignments(content.toString()).find(({ line }) => line === Number(at))?.name;
      const override = assignments.findLast((one) => one.name === name);
      return override === undefined ? settingsFile : `${path}:${override.line}`;
    });

  const argv = ["--config-file", combined, ...splitWords(parseConf(content).get("DAEMON_ARGS") ?? "")];
  // Only the values can be checked before the machine has addresses and certificates. etcdctl init checks the rest.
  if (kind !== "changed") {
    const { errors, warnings } = await checkSettings({ argv, env: {}, readFile });
    if (errors.length > 0) throw new AdminError(errors.map(({ message }) => relocate(message)).join("\n"));
    const unknown = assignments.filter(({ name }) =>
      warnings.some(({ fields }) => fields["environment-variable"] === name),
    );
    return [
      ...notes,
      ...unknown.map(({ name, line }) => `warning: ${path}:${line} has no effect; ${name} is not a setting`),
    ];
  }
  const checked = await checkConf(argv, env);
  const lines = [...notes, ...formatFindings(checked).map(relocate)];
  if (checked.startable) return lines;
  throw new AdminError(["etcd could not start with these settings:", ...lines].join("\n"));
}

/** The numbers of the lines that are not empty, a comment, or the continuation of a value. */
function listStatementLines(text: string): number[] {
  // The scanner skips a line without an equals sign, so each line is given one.
  return scanAssignments(text.replace(/^[ \t]*(?=[^\s#;][^=\n]*$)/gm, "X=")).map(({ line }) => line);
}
