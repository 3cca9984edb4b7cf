import { errorMessage } from "../../base/index.ts";
import { ConfigError } from "../config-error.ts";
import { redactValue } from "../settings.ts";
import { decodeFileText, replacementCharacter } from "./file-text.ts";
import type { GivenValue, ParsedSource } from "./parsed-source.ts";

/** Largest configuration file, in bytes. Etcd's own sample with every setting is 6 KiB. */
export const configFileBytesMax = 1024 * 1024;

/** Reads a whole file; rejects with the system error. */
export type ReadFile = (path: string) => Promise<Uint8Array>;

/**
 * Detects whether a file is YAML or in environment style, regardless of its name. The first line that is either an
 * assignment or YAML syntax decides. Other lines are skipped, as systemd skips them.
 */
export function configFileStyle(text: string): "yaml" | "environment" {
  for (const line of text.split("\n")) {
    if (/^\s*([#;]|$)/.test(line)) continue;
    if (/^\s*[A-Za-z_][\w \t]*=/.test(line)) return "environment";
    if (/^\s*(---|%|[{-]|["']?[\w.-]+["']?\s*:(\s|$))/.test(line)) return "yaml";
  }
  return "yaml";
}

/**
 * Reads the file in the setting config-file, in either style. The packages that parse it are loaded only here, so that
 * a start without a file does not pay for them.
 * @throws {ConfigError} If the file cannot be read or is invalid.
 */
export async function readConfigFile(named: GivenValue, readFile: ReadFile): Promise<ParsedSource> {
  const text = await readText(named, readFile);
  const parsed = await readStyle(text, named.text);
  rejectLostCharacters(parsed.givens);
  if (parsed.givens.length > 0) return parsed;
  const empty = { message: "the configuration file has no settings", fields: { file: named.text } };
  return { givens: [], warnings: [...parsed.warnings, empty] };
}

async function readStyle(text: string, path: string): Promise<ParsedSource> {
  if (configFileStyle(text) === "environment") {
    const { readEnvironmentFile } = await import("./env-file.ts");
    return readEnvironmentFile(text, path);
  }
  const { readYamlFile } = await import("./yaml-file.ts");
  return readYamlFile(text, path);
}

/** Invalid UTF-8 is tolerated in comments but rejected in values, which would be misread. */
function rejectLostCharacters(givens: readonly GivenValue[]): void {
  const given = givens.find(({ text }) => text.includes(replacementCharacter));
  if (given === undefined) return;
  throw new ConfigError({
    setting: given.flag,
    given: redactValue(given.setting, given.text),
    source: given.source,
    reason: "the value is not UTF-8",
    allowed: "a value in UTF-8: save the file in that encoding",
    exitCode: 1,
  });
}

async function readText(named: GivenValue, readFile: ReadFile): Promise<string> {
  const readError = (reason: string, allowed: string) =>
    new ConfigError({
      setting: "config-file",
      given: named.text,
      source: named.source,
      reason: `cannot read the configuration file: ${reason}`,
      allowed,
      exitCode: 1,
    });
  let bytes: Uint8Array;
  try {
    bytes = await readFile(named.text);
  } catch (error) {
    const reason = errorMessage(error);
    throw readError(reason, "the path of a readable file");
  }
  if (bytes.length > configFileBytesMax) {
    throw readError(`it has ${bytes.length} bytes`, `at most ${configFileBytesMax} bytes`);
  }
  const text = decodeFileText(bytes);
  if (text.includes("\0")) throw readError("it contains zero bytes", "UTF-8, or UTF-16 with a byte-order mark");
  return text;
}
