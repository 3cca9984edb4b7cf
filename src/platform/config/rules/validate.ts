import type { ConfigError } from "../config-error.ts";
import { clusterRules } from "./cluster.ts";
import { consoleRules } from "./console.ts";
import { limitRules } from "./limits.ts";
import type { Resolved, Rule } from "./rule.ts";
import { textRules } from "./texts.ts";
import { tlsRules } from "./tls.ts";
import { urlRules } from "./urls.ts";

const rules: readonly Rule[] = [
  ...limitRules,
  ...urlRules,
  ...clusterRules,
  ...tlsRules,
  ...textRules,
  ...consoleRules,
];

/** Every violation of a rule that the settings alone show; empty if the start may continue. */
export function validate(resolved: Resolved): ConfigError[] {
  return rules.flatMap((rule) => rule(resolved));
}
