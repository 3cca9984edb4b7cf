// `etcdutl snapshot salvage` saves what is left in a damaged data directory, and lists what is lost.
import { join } from "node:path";
import { goQuote, withReadRetries } from "../../platform/base/index.ts";
import { badArguments, type CliInvocation, openOutcome } from "../../platform/cli/index.ts";
import { keepAliveDuring } from "../../platform/host/index.ts";
import { type KeyDoubt, type SalvageReport, salvage } from "../../server/core/index.ts";
import { openLevelBackend } from "../../store/backend/index.ts";
import { exists, type MemberTools, memberTools, writeStoreFile } from "../../store/datadir/index.ts";
import { memberPaths } from "../../store/datadir/layout/index.ts";
import { loadMembership } from "../../store/membership/index.ts";
import { createPasswordHasher, type OfflineSnapshot, saveOfflineSnapshot } from "./offline-snapshot.ts";
import { asCliError } from "./output.ts";

const doubts: Readonly<Record<KeyDoubt, string>> = {
  outdated: "may be outdated or deleted",
  unverified: "cannot be verified, and may be damaged, outdated or deleted",
  corrected: "is from a block in which one bit was corrected",
  replayed: "may have been created or changed by a log entry that depends on lost data",
};

export async function run(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const { reporter, isDryRun, isJson, finish } = openOutcome(invocation);
  const [dataDir, file] = args;
  if (dataDir === undefined || file === undefined || args.length > 2) {
    throw badArguments("snapshot salvage requires exactly two arguments");
  }
  const request = { dataDir, file, isDryRun, walDir: flags.text("wal-dir"), mayLoseAuth: flags.bool("allow-no-auth") };
  const { result: report, isNew, summary } = await keepAliveDuring(save(request, memberTools(io))).catch(asCliError);
  const { revision, keys, lostKeys, uncertainKeys, auth } = report;
  if (!isJson) for (const line of formatLosses(report)) reporter.info(line);
  reporter.info(
    `${summary}: revision ${revision}, ${keys} keys, ${uncertainKeys.length} of them uncertain, ${lostKeys.length} known to be lost; authentication is ${auth === "enabled" ? auth : "disabled"}`,
  );
  finish(isNew, {
    path: file,
    ...report,
    lostKeys: lostKeys.map((key) => btoa(key)),
    uncertainKeys: uncertainKeys.map(({ key, reason }) => ({ key: btoa(key), reason })),
  });
}

async function save(request: OfflineSnapshot & { readonly mayLoseAuth: boolean }, tools: MemberTools) {
  const { dataDir, walDir } = request;
  const dirs = memberPaths(dataDir, walDir);
  if (!(await exists(dirs.store)) && (!(await exists(dirs.wal)) || (await exists(dirs.upstreamStore)))) {
    throw new Error(`${dataDir} holds no member of this etcd: ${dirs.store} does not exist`);
  }
  return saveOfflineSnapshot({ ...request, tools }, async (scratch, unfinished) => {
    const backend = await openLevelBackend({ path: join(scratch, "store"), disk: tools.disk });
    try {
      const disk = withReadRetries(tools.disk, tools.clock);
      const report = await salvage({ ...tools, disk, dirs, into: backend, hashPassword: createPasswordHasher() });
      if (report.auth === "lost" && !request.mayLoseAuth) {
        throw new Error(
          `the authentication data in ${dataDir} is lost, so a restored cluster would accept any client; add --allow-no-auth, and enable authentication after the restore if the cluster had it`,
        );
      }
      await writeStoreFile(
        { backend, membership: await loadMembership({ backend }), v2Store: "with keys" },
        unfinished,
        tools,
      );
      return report;
    } finally {
      await backend.close();
    }
  });
}

function* formatLosses({ lostKeys, uncertainKeys, lostRevisions, warnings }: SalvageReport): Generator<string, void> {
  const quote = (key: string): string => goQuote(Buffer.from(key, "latin1"));
  for (const { key, reason } of uncertainKeys) yield `uncertain: ${quote(key)} ${doubts[reason]}`;
  for (const key of lostKeys) yield `lost: ${quote(key)}`;
  for (const { first, last } of lostRevisions) {
    yield `unknown: any key may have changed in revisions ${Math.max(1, first)} ${Number.isFinite(last) ? `to ${last}` : "and later"}`;
  }
  for (const warning of warnings) yield `warning: ${warning}`;
}
