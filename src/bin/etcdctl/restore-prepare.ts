import { locateCa } from "../../admin/certs/paths.ts";
import { acceptPrefix, fetchClusterFile, initArguments, installCa } from "../../admin/restore/prepare-machine.ts";
import { shellQuote } from "../../platform/base/index.ts";
import { badArguments, type CliInvocation, openOutcome } from "../../platform/cli/index.ts";
import { readCertPaths } from "./cert-paths.ts";
import { readBackupLookup } from "./restore-options.ts";

/** `etcdctl restore --prepare`: installs the CA of the encrypted backups, and prints the next steps. */
export async function prepareMachine(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0 || ["latest", "revision", "at", "like", "local"].some((name) => flags.isGiven(name))) {
    throw badArguments(
      "--prepare restores no data, and accepts no --latest, --revision, --at, --like, --local or file",
    );
  }
  const { reporter, isDryRun, finish } = openOutcome(invocation);
  const { info, warn } = reporter;
  const found = await fetchClusterFile(readBackupLookup(invocation));
  info(`Read ${found.name} from ${found.place}.`);
  if (!isDryRun) await acceptPrefix(readBackupLookup(invocation));
  const paths = readCertPaths(flags);
  const place = await locateCa(paths);
  const caDirectory = place.directory;
  const init = initArguments(found);
  const before = found.caState === undefined ? undefined : await installCa(found.caState, { place, isDryRun });
  if (before !== undefined) {
    if (before === "none") info(`${isDryRun ? "Would install" : "Installed"} the cluster's CA in ${caDirectory}.`);
    else if (before === "same") info(`The cluster's CA is already in ${caDirectory}.`);
    else warn(`Warning: ${caDirectory} has another CA, or a later state of this one, and is unchanged.`);
  } else if (init?.includes("--tls")) {
    warn(
      `Warning: the backup has no CA. Copy yours to ${paths.caDirectory}; otherwise all clients need new certificates.`,
    );
  }
  const passed = (...names: string[]): string[] =>
    names.flatMap((name) => (flags.isGiven(name) ? [`--${name}`, flags.text(name)] : []));
  const print = (...words: string[]): void => info(`    etcdctl ${words.map(shellQuote).join(" ")}`);
  const name = init?.[init.indexOf("--name") + 1] ?? "m1";
  info("\nSet up the machines with their current addresses, but do not start etcd:");
  print("init", ...(init ?? ["--cluster", "m1=ADDRESS", "--name", name]), ...passed("file", "ca-dir"));
  info("Then restore this one:");
  print("restore", "--latest", ...passed("identity", "file", "directory"));
  info("And, while that waits, each of the others:");
  print("restore", "--like", name);
  finish(before === "none", { initArguments: init });
}
