// The shell script that starts a program of a build or of a package. It costs 1 ms.
import { earlyNodeFlags, nodeVariables, savedVariablePrefix } from "../../src/platform/base/index.ts";

/**
 * Without executable memory, V8 dies of SIGTRAP before it runs any script, and no file in /proc shows that restriction.
 * So the server's launcher first starts an empty Node, which takes about 30 ms.
 */
const jitCheck = `# shellcheck disable=SC3045
if [ -z "$APPLIANCE_NODE_OPTIONS" ] && [ "$( (ulimit -c 0; "$lib/node" ${earlyNodeFlags.join(" ")} -e 0 </dev/null; echo "$?") 2>/dev/null)" = 133 ]; then
  echo "Cannot start etcd: Node.js cannot allocate executable memory; set MemoryDenyWriteExecute=no in the unit" >&2
  exit 78
fi
`;

/** Until a member is converted, it runs the program that the package has preserved (packaging/keep-upstream). */
const upstreamCheck = `if [ -e "$lib-upstream/in-use" ] && [ -z "$APPLIANCE_PRINTS_DATA_DIR" ] &&
  "$lib/has-upstream-data" "$here/\${self##*/}" "$@"; then
  # The rpm's drop-in empties this variable, and upstream rejects even an empty one beside its flag.
  [ -n "$ETCD_DATA_DIR" ] || unset ETCD_DATA_DIR
  exec "$lib-upstream/etcd" "$@"
fi
`;

/**
 * The launcher looks for lib/etcd beside its own directory, and a copy of it falls back to `home`. Only a link or a
 * moved tree costs further processes. Threads: WAL I/O, the backend and DNS lookups share Node's pool, whose four
 * threads are too few when one waits for a slow disk.
 * @param home absolute path of lib/etcd where it is installed
 */
export function launcher(program: string, home: string): string {
  // With this much room, a short command ends before its first garbage collection.
  const flags = program === "etcd" ? earlyNodeFlags : [...earlyNodeFlags, "--min-semi-space-size=4"];
  return `#!/bin/sh
self=$0
[ -h "$self" ] && self=$(command -p readlink -f -- "$self")
case $self in */*) here=\${self%/*} ;; *) here=. ;; esac
lib='${home.replaceAll("'", "'\\''")}'
beside=$here/../lib/etcd
# shellcheck disable=SC3013
if [ -f "$beside/${program}.code" ] && ! [ "$beside" -ef "$lib" ]; then lib=$(CDPATH='' cd -P -- "$beside" && pwd); fi
if ! [ -f "$lib/${program}.code" ]; then
  echo "Cannot start ${program}: it needs the directory $lib or $beside; the programs of the tarball run alone" >&2
  exit 1
fi
${program === "etcd" ? upstreamCheck : ""}for variable in ${nodeVariables.join(" ")}; do
  eval "[ -z \\"\\\${$variable+set}\\" ] || export ${savedVariablePrefix}$variable=\\"\\$$variable\\""
  unset "$variable"
done
${program === "etcd" ? jitCheck : ""}[ -z "$APPLIANCE_NODE_OPTIONS" ] || export NODE_OPTIONS="$APPLIANCE_NODE_OPTIONS"
export UV_THREADPOOL_SIZE="\${UV_THREADPOOL_SIZE:-8}"
export MALLOC_ARENA_MAX="\${MALLOC_ARENA_MAX:-2}"
export NODE_COMPILE_CACHE="$lib/compile-cache" NODE_COMPILE_CACHE_PORTABLE=1
exec "$lib/node" ${flags.join(" ")} -- "$lib/${program}.js" "$@"
`;
}
