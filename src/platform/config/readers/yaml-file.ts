// A configuration file in YAML with upstream etcd's keys: settings by their flag names, TLS and a few others in
// separate maps. Scalars are used as written and parsed like any other value, so that large numbers stay exact and
// "off" is a word. Lists may be YAML lists or comma-separated; durations may be whole nanoseconds; null means not
// given.

import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseDocument,
  type YAMLMap,
} from "yaml";
import { errorMessage } from "../../base/index.ts";
import { ConfigError } from "../config-error.ts";
import { findMeant } from "../ignored-restrictions.ts";
import { nearestName } from "../nearest-name.ts";
import { redactValue } from "../settings.ts";
import { findRow, type NamedSetting, settingByYamlPath } from "../table/settings-table.ts";
import type { ConfigWarning, GivenValue, ParsedSource } from "./parsed-source.ts";

/** Matches the keys of settings whose values must never appear in a message. */
const namesSecret = /(?:user(?:name)?|password)["']?\s*[:=]/i;
/** The longest chain of YAML aliases that is followed. */
const aliasHopsMax = 10;

/**
 * @throws {ConfigError} If the text is not YAML, its top is not a map, or the value of a setting is not a scalar or
 * list.
 */
export function readYamlFile(text: string, path: string): ParsedSource {
  return new YamlReader(withPlainSpaces(text), path).read();
}

/**
 * Replaces tabs in indentation, which YAML forbids, and non-breaking spaces pasted from web pages, which YAML treats as
 * text.
 */
function withPlainSpaces(text: string): string {
  return text
    .replace(/^[ \t\u00a0]+/gm, (indent) => indent.replaceAll("\t", "  ").replaceAll("\u00a0", " "))
    .replace(/^( *["']?[\w.-]+["']?:)\u00a0+/gm, "$1 ");
}

class YamlReader {
  readonly #path: string;
  readonly #text: string;
  readonly #lines = new LineCounter();
  readonly #givens: GivenValue[] = [];
  readonly #warnings: ConfigWarning[] = [];

  constructor(text: string, path: string) {
    this.#text = text;
    this.#path = path;
  }

  read(): ParsedSource {
    const document = this.#parse();
    const top = this.#resolved(document.contents, document);
    if (top !== null) {
      if (!isMap(top)) throw this.#syntaxError("the file is not a map of settings", { line: 1, given: "" });
      this.#readMap(top, { prefix: "", document });
    }
    return { givens: this.#givens, warnings: this.#warnings };
  }

  /** A repeated key is kept: as for any setting given twice, the later one wins and a warning names both. */
  #parse(): Document {
    let document: Document;
    try {
      const options = { lineCounter: this.#lines, uniqueKeys: false, logLevel: "error" } as const;
      document = parseDocument(this.#text, options);
    } catch (error) {
      const reason = errorMessage(error);
      throw this.#syntaxError(reason, { line: 1, given: "" });
    }
    const syntaxError = document.errors[0];
    if (syntaxError === undefined) return document;
    const line = this.#lineAt(syntaxError.pos[0]);
    const reason = syntaxError.message.split("\n")[0]!.replace(/ at line \d+, column \d+:$/, "");
    const given = this.#text.split("\n")[line - 1]?.trim() ?? "";
    if (!this.#mayHaveSecret(given)) throw this.#syntaxError(reason, { line, given });
    // The parser's message quotes the unexpected text, which may be a secret.
    throw this.#syntaxError(reason.replace(/: ".*/, ""), { line, given: "***" });
  }

  /** In a file with a password, any line that does not set another known setting may be part of the password. */
  #mayHaveSecret(line: string): boolean {
    if (!namesSecret.test(this.#text)) return false;
    const key = /^["']?([\w.-]+)["']?\s*:/.exec(line)?.[1] ?? "";
    return namesSecret.test(line) || !settingByYamlPath.has(key);
  }

  #readMap(map: YAMLMap, at: { prefix: string; document: Document }): void {
    for (const pair of map.items) {
      const yamlPath = at.prefix + toKey(pair);
      const line = this.#lineOf(pair.key);
      const node = this.#resolved(pair.value, at.document);
      if (node === null) continue;
      const named = settingByYamlPath.get(yamlPath) ?? settingByYamlPath.get(yamlPath.toLowerCase());
      if (named !== undefined) {
        this.#addGiven({ named, node, yamlPath, line, document: at.document });
      } else if (isMap(node) && hasKeysBelow(yamlPath)) {
        this.#readMap(node, { prefix: `${yamlPath}.`, document: at.document });
      } else {
        const nearest = nearestName(yamlPath, settingByYamlPath.keys());
        const fields = { file: `${this.#path}:${line}`, key: yamlPath, nearest };
        const meant = this.#findMeant(node, { yamlPath, line, document: at.document });
        this.#warnings.push({ message: "unrecognized key in the configuration file", fields, ...meant });
      }
    }
  }

  /** The unknown key may also be the misspelt name of a section. */
  #findMeant(node: Node, at: { yamlPath: string; line: number; document: Document }): Pick<ConfigWarning, "meant"> {
    const { yamlPath, line, document } = at;
    const below = isMap(node) ? node.items.map((pair) => [`${yamlPath}.${toKey(pair)}`, pair.value] as const) : [];
    const lines = [[yamlPath, node] as const, ...below].map(([name, child]) => {
      const resolved = this.#resolved(child, document);
      const source = { kind: "file", style: "yaml", path: this.#path, line, key: name } as const;
      return { name, value: (resolved && this.#textOf(resolved, document)) ?? "", source };
    });
    return findMeant(lines);
  }

  #addGiven(found: { named: NamedSetting; node: Node; yamlPath: string; line: number; document: Document }): void {
    const { named, node, yamlPath, line } = found;
    const source = { kind: "file", style: "yaml", path: this.#path, line, key: yamlPath } as const;
    const text = this.#textOf(node, found.document);
    if (text === undefined) {
      const { flag, kind } = findRow(named.name);
      throw new ConfigError({
        setting: flag,
        given: redactValue(named.name, this.#sourceText(node)),
        source,
        reason: `${yamlPath} has a map or nested list as its value`,
        allowed: kind.allowed,
        exitCode: 1,
      });
    }
    // For an empty URL list, upstream keeps the default, as it does for a key without a value.
    if (text === "" && findRow(named.name).kind.name === "URL list") return;
    this.#givens.push({ setting: named.name, flag: named.flag, text: normalizeScalar(text, named, node), source });
  }

  /** The text of a scalar or of a list of scalars; undefined for anything deeper. */
  #textOf(node: Node, document: Document): string | undefined {
    if (isScalar(node)) return scalarText(node);
    if (!isSeq(node)) return undefined;
    const texts: string[] = [];
    for (const item of node.items) {
      const element = this.#resolved(item, document);
      if (!isScalar(element)) return undefined;
      texts.push(scalarText(element));
    }
    return texts.join(",");
  }

  /** Follows YAML aliases to their node. Returns null for both an explicit null and a missing value. */
  #resolved(value: unknown, document: Document): Node | null {
    let node = value as Node | null;
    for (let hops = 0; isAlias(node) && hops < aliasHopsMax; hops++) {
      node = node.resolve(document) ?? null;
    }
    return isScalar(node) && node.value === null ? null : node;
  }

  #sourceText(node: Node): string {
    return node.range ? this.#text.slice(node.range[0], node.range[1]).trim() : "";
  }

  #lineOf(key: unknown): number {
    const range = (key as Node | null)?.range;
    return range ? this.#lineAt(range[0]) : 1;
  }

  #lineAt(offset: number): number {
    return Math.max(1, this.#lines.linePos(offset).line);
  }

  #syntaxError(reason: string, at: { line: number; given: string }): ConfigError {
    return new ConfigError({
      setting: "config-file",
      given: at.given,
      source: { kind: "file", style: "yaml", path: this.#path, line: at.line, key: "YAML" },
      reason: `cannot read the configuration file: ${reason}`,
      allowed: "a YAML map of settings, or lines of ETCD_NAME=value",
      exitCode: 1,
    });
  }
}

/** Returns a key as text. A list, map or alias cannot name a setting, so it gets a placeholder for the warning. */
function toKey(pair: Pair): string {
  return isScalar(pair.key) ? scalarText(pair.key) : "(non-scalar key)";
}

function scalarText(scalar: { value: unknown; source?: string }): string {
  return typeof scalar.value === "string" ? scalar.value : (scalar.source ?? String(scalar.value));
}

function hasKeysBelow(yamlPath: string): boolean {
  for (const known of settingByYamlPath.keys()) {
    if (known.startsWith(`${yamlPath.toLowerCase()}.`)) return true;
  }
  return false;
}

const yamlSwitches: Readonly<Record<string, string>> = { yes: "true", on: "true", no: "false", off: "false" };

/** Upstream etcd reads YAML 1.1, where yes and on mean true, and stores durations as nanoseconds. */
function normalizeScalar(text: string, named: NamedSetting, node: Node): string {
  const kind = findRow(named.name).kind;
  if (kind.isSwitch === true) return yamlSwitches[text.toLowerCase()] ?? text;
  if (!isScalar(node) || typeof node.value !== "number" || kind.name === "text") return text;
  // 8e9 and 1000.0 are valid integers, because upstream converts the file to JSON, which has only one number type.
  const isWhole = /^\d+$/.test(text) || !/^[\d.]+(e\+?\d+)?$/i.test(text);
  const whole = isWhole || !Number.isSafeInteger(node.value) ? text : String(node.value);
  const isCount = kind.yamlNumberUnit !== undefined && /^\d+$/.test(whole);
  return isCount ? `${whole}${kind.yamlNumberUnit}` : whole;
}
