// Node's flags for every form of every program: packages, tarball, image, npm package and `npm start`.

/** The flags that take effect only on Node's command line. */
export const earlyNodeFlags: readonly string[] = [
  "--disable-warning=ExperimentalWarning",
  // Upstream ignores SIGUSR1. Node would open its debugger, in which any local account can run code.
  "--disable-sigusr1",
  // Upstream reads no OpenSSL configuration. Node exits if it cannot parse the host's file or that of OPENSSL_CONF, and
  // takes providers from it. OPENSSL_MODULES, OPENSSL_ENGINES and OPENSSL_CONF_INCLUDE matter only to such a file.
  "--openssl-config=/dev/null",
  // A young generation that fits the CPU cache, together with two malloc arenas instead of one per thread, saves 60 to
  // 80 MB of resident memory after a million puts, without costing CPU time.
  "--max-semi-space-size=8",
];

/**
 * With either of these, V8 rejects the bytecode that Node has for its own modules. So the launchers of a build leave
 * them to packaging/start-program.cjs, which loads the usual modules first.
 */
export const lateNodeFlags: readonly string[] = [
  // Despite its name, this also gives saved bytecode a checksum. Without one, V8 crashes on a damaged cache.
  "--verify-snapshot-checksum",
  // V8 14.6 aborts if a garbage collection within a fast API call invalidates the caller's optimized code.
  // `Buffer.copy` is such a call, and allocates if a buffer of up to 64 bytes is still in V8's heap.
  "--no-turbo-fast-api-calls",
];

export const nodeFlags: readonly string[] = [...earlyNodeFlags, ...lateNodeFlags];

/** Completes a shell script of `packaging` that starts Node. */
export function insertNodeFlags(script: string): string {
  return script.replaceAll("@NODE_FLAGS@", nodeFlags.join(" "));
}
