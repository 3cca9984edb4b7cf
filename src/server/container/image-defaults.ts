import type { Environment } from "./bitnami.ts";

/**
 * The image sets ETCD_IMPORT_OFFICIAL_DATA, so that overrides of that variable keep working. Two names of a setting
 * must not disagree, so the variable is dropped if the operator uses the setting's main name.
 */
export function withoutOverriddenDefaults(env: Environment, argv: readonly string[]): Environment {
  const isOverridden =
    Boolean(env.ETCD_IMPORT_UPSTREAM_DATA) || argv.some((arg) => /^--?import-upstream-data(=|$)/.test(arg));
  return isOverridden ? { ...env, ETCD_IMPORT_OFFICIAL_DATA: undefined } : env;
}
