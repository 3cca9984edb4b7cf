import type { Environment } from "./bitnami.ts";

/** The image sets ETCD_IMPORT_UPSTREAM_DATA. A flag must not disagree with its variable, so the flag removes it. */
export function withoutOverriddenDefaults(env: Environment, argv: readonly string[]): Environment {
  const isOverridden = argv.some((arg) => /^--?import-upstream-data(=|$)/.test(arg));
  return isOverridden ? { ...env, ETCD_IMPORT_UPSTREAM_DATA: undefined } : env;
}
