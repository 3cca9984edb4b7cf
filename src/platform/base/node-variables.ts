// These environment variables change Node's behaviour. They are meant for other programs on the machine, so the
// appliance starts without them. Their values are saved under prefixed names, to be restored for the commands that
// etcdctl runs. packaging/npm/launcher has the same list.

type Variables = Readonly<Record<string, string | undefined>>;

export const nodeVariables: readonly string[] = [
  "NODE_OPTIONS",
  "NODE_PATH",
  "NODE_DEBUG",
  "NODE_DEBUG_NATIVE",
  "NODE_EXTRA_CA_CERTS",
  "NODE_TLS_REJECT_UNAUTHORIZED",
  "NODE_USE_SYSTEM_CA",
  "NODE_USE_ENV_PROXY",
  "NODE_ICU_DATA",
  "NODE_PENDING_DEPRECATION",
  "NODE_PRESERVE_SYMLINKS",
  "NODE_REDIRECT_WARNINGS",
  "NODE_V8_COVERAGE",
  "NODE_CHANNEL_FD",
  "NODE_UNIQUE_ID",
];

export const savedVariablePrefix = "APPLIANCE_SAVED_";

/** Returns the environment as it was before Node's variables were renamed at startup. */
export function restoreNodeVariables(env: Variables): Variables {
  const restored = { ...env };
  for (const name of nodeVariables) {
    const saved = env[savedVariablePrefix + name];
    delete restored[savedVariablePrefix + name];
    if (saved !== undefined) restored[name] = saved;
  }
  return restored;
}
