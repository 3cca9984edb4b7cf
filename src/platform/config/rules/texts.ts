// String settings with their own syntax.

import { errorMessage, parseLogRotation } from "../../base/index.ts";
import { type Rule, ruleViolation } from "./rule.ts";

const authTokenKind: Rule = (resolved) => {
  const [kind, ...options] = resolved.settings.authToken.split(",");
  const isKnown = kind === "" || kind === "simple" || kind === "jwt";
  if (isKnown && options.every((option) => /^[^=]+=[^=]*$/.test(option))) return [];
  const allowed = 'simple, jwt with options as in jwt,key=value, or ""';
  return [ruleViolation(resolved, ["authToken"], { reason: "auth: invalid auth options", allowed })];
};

/** A file path must contain a slash. Otherwise a mistyped keyword would create a file in the working directory. */
const auditLogPlace: Rule = (resolved) => {
  const { auditLog } = resolved.settings;
  const isKnown = auditLog === "" || auditLog === "journal" || auditLog === "stderr";
  if (isKnown || auditLog.includes("/")) return [];
  return [ruleViolation(resolved, ["auditLog"], { reason: "unknown output for the audit log" })];
};

/** Outputs that are not files and so cannot be rotated. */
const unrotatedOutputs: ReadonlySet<string> = new Set(["default", "stdout", "stderr", "systemd/journal", "/dev/null"]);

const rotatedFile: Rule = (resolved) => {
  const { enableLogRotation, logOutputs } = resolved.settings;
  const files = logOutputs.filter((output) => !unrotatedOutputs.has(output));
  // Upstream accepts several outputs without a file.
  const isOnlyStream = logOutputs.length === 1 && ["default", "stdout", "stderr"].includes(logOutputs[0]!);
  if (!enableLogRotation || (files.length <= 1 && !isOnlyStream)) return [];
  const reason = "--log-outputs requires a single file path when --log-rotate-config-json is defined";
  const allowed = "exactly one path of a file, when enable-log-rotation is true";
  return [ruleViolation(resolved, ["logOutputs", "enableLogRotation"], { reason, allowed })];
};

const rotationConfig: Rule = (resolved) => {
  if (!resolved.settings.enableLogRotation) return [];
  try {
    parseLogRotation(resolved.settings.logRotationConfigJson);
    return [];
  } catch (error) {
    const allowed = "a JSON object with maxsize, maxage, maxbackups, localtime, compress";
    return [ruleViolation(resolved, ["logRotationConfigJson"], { reason: errorMessage(error), allowed })];
  }
};

export const textRules: readonly Rule[] = [authTokenKind, auditLogPlace, rotatedFile, rotationConfig];
