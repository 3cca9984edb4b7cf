// String settings with their own syntax.
import { type Rule, ruleViolation } from "./rule.ts";

const authTokenKind: Rule = (resolved) => {
  const [kind, ...options] = resolved.settings.authToken.split(",");
  const isKnown = kind === "" || kind === "simple" || kind === "jwt";
  if (isKnown && options.every((option) => /^[^=]+=[^=]*$/.test(option))) return [];
  const allowed = 'simple, jwt with options as in jwt,key=value, or ""';
  return [ruleViolation(resolved, ["authToken"], { reason: "auth: invalid auth options", allowed })];
};

/** Any other word would be a file in the working directory. */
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
  if (!enableLogRotation || files.length === 1) return [];
  const reason = "--log-outputs requires a single file path when --log-rotate-config-json is defined";
  const allowed = "exactly one path of a file, when enable-log-rotation is true";
  return [ruleViolation(resolved, ["logOutputs", "enableLogRotation"], { reason, allowed })];
};

const rotationFields: Readonly<Record<string, "number" | "boolean">> = {
  maxsize: "number",
  maxage: "number",
  maxbackups: "number",
  localtime: "boolean",
  compress: "boolean",
};

const rotationConfig: Rule = (resolved) => {
  if (!resolved.settings.enableLogRotation) return [];
  const given = resolved.settings.logRotationConfigJson;
  const allowed = `a JSON object with ${Object.keys(rotationFields).join(", ")}`;
  const invalid = (reason: string) => [ruleViolation(resolved, ["logRotationConfigJson"], { reason, allowed })];
  let config: unknown;
  try {
    config = JSON.parse(given);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return invalid(`improperly formatted log rotation config: ${reason}`);
  }
  if (typeof config !== "object" || config === null || Array.isArray(config)) {
    return invalid("invalid log rotation config: not an object");
  }
  for (const [field, value] of Object.entries(config)) {
    const wanted = Object.hasOwn(rotationFields, field) ? rotationFields[field] : undefined;
    if (wanted === undefined) continue;
    const isNatural = wanted === "number" && Number.isSafeInteger(value) && Number(value) >= 0;
    if (isNatural || (wanted === "boolean" && typeof value === "boolean")) continue;
    return invalid(
      `invalid log rotation config: ${field} is not a ${wanted === "number" ? "non-negative integer" : "boolean"}`,
    );
  }
  return [];
};

export const textRules: readonly Rule[] = [authTokenKind, auditLogPlace, rotatedFile, rotationConfig];
