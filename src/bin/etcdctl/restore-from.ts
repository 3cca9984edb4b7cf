// `etcdctl restore --from`: rebuilds the first member of a cluster on a new machine, or rehearses that.

import { dirname } from "node:path";
import { planBackupSetup } from "../../admin/backup/cluster-backups.ts";
import { hasCaIn, locateCa } from "../../admin/certs/paths.ts";
import { parseSettingOperands } from "../../admin/init/operator-settings.ts";
import { checkAddress, checkMemberName } from "../../admin/init/validate.ts";
import { resolveRestoreSource } from "../../admin/restore/observe-restore.ts";
import { acceptPrefix, findClusterFile } from "../../admin/restore/prepare-machine.ts";
import {
  observeProgress,
  planMember,
  type RebuildRequest,
  recallBackups,
  setUpMember,
} from "../../admin/restore/rebuild.ts";
import { badArguments, type CliInvocation, openOutcome } from "../../platform/cli/index.ts";
import { readCertPaths } from "./cert-paths.ts";
import { describeRevision, restoreMember } from "./restore-member.ts";
import { confirm, readBackupLookup, readRestoreTarget } from "./restore-options.ts";

export async function restoreFrom(invocation: CliInvocation): Promise<void> {
  const { io } = invocation;
  const { reporter, isDryRun, finish } = openOutcome(invocation);
  const request = readRequest(invocation);
  const { host, settingsFile } = request;
  const [lookup, target] = [readBackupLookup(invocation), readRestoreTarget(invocation) ?? { kind: "latest" as const }];
  const progress = await observeProgress(request);
  const former = await findClusterFile(lookup);
  const chosen = progress === "restored" ? undefined : await resolveRestoreSource({ kind: "backups", lookup, target });
  const member = planMember(request, former);
  const caState = host && member.certificates && former?.caState;
  const backups = host && (await recallBackups(former, { lookup, fetched: chosen && dirname(chosen.point.snapshot) }));
  const planBackups = () => planBackupSetup(backups, { settingsFile, env: io.env });
  if (chosen === undefined) {
    reporter.info(`${member.name} is rebuilt already, and keeps its data. To restore it again, omit --from.`);
    if ((await planBackups()).length === 0) return finish(false);
  } else {
    const where =
      host === undefined ? "on localhost only; nothing is written to the bucket" : `alone, at ${host.address}`;
    const settings = Object.keys(member.givenSettings!);
    for (const line of [describeRevision(chosen), `member    ${member.name}, ${where}`]) reporter.info(line);
    if (settings.length > 0) reporter.info(`settings  ${settings.join(", ")}`);
    if (host !== undefined)
      reporter.info(`tls       ${await describeTls(request, { hasTls: member.certificates !== undefined, caState })}`);
  }
  if (backups !== undefined) {
    const { ETCD_BACKUP_COPY_TO: to, ETCD_BACKUP_ENCRYPT_TO: recipients } = backups.variables;
    reporter.info(`backups   continue in ${to}, ${recipients ? `encrypted to ${recipients}` : "not encrypted"}`);
  }
  if (isDryRun) {
    reporter.info("Nothing was changed: this was a dry run.");
    return finish(true, { revision: chosen?.revision });
  }
  await confirm(invocation, host === undefined ? "Rehearse on this machine?" : "Rebuild the cluster on this machine?");
  if (progress === "new")
    await setUpMember(member, { ...request, caState, env: io.env, reporter, now: () => io.date() });
  const result = chosen && (await restoreMember(invocation, { chosen, isRehearsal: host === undefined }));
  if (host !== undefined) {
    await acceptPrefix(lookup);
    for (const step of await planBackups()) await step.run();
    reporter.info("Next, add the other members: etcdctl cluster grow NAME=ADDRESS,... --ssh-command 'ssh root@{host}'");
  }
  finish(true, result?.fields);
}

function readRequest({ args, flags }: CliInvocation): RebuildRequest {
  const other = ["like", "local", "initial-cluster", "ssh-command"].find((name) => flags.isGiven(name));
  if (other !== undefined) throw badArguments(`--from accepts no --${other}`);
  if (flags.bool("latest") && (flags.isGiven("at") || flags.isGiven("revision"))) {
    throw badArguments("--latest, --revision and --at are mutually exclusive");
  }
  const [name, address, dataDir] = [flags.text("name"), flags.text("address"), flags.text("data-dir")];
  if ((name === "") !== (address === "")) {
    throw badArguments("a rebuild needs both --name and --address, and a rehearsal neither");
  }
  if (!dataDir.startsWith("/")) throw badArguments(`--data-dir must be an absolute path: ${JSON.stringify(dataDir)}`);
  if (address !== "") checkAddress("--address", address);
  const host = name === "" ? undefined : { name: checkMemberName("--name", name), address };
  return { ...readCertPaths(flags), host, dataDir, givenSettings: parseSettingOperands(args) };
}

async function describeTls(
  request: RebuildRequest,
  { hasTls, caState }: { readonly hasTls: boolean; readonly caState: string | undefined },
): Promise<string> {
  if (!hasTls) return "off, as before";
  const { directory } = await locateCa(request);
  if (await hasCaIn(directory)) return `with the CA that is already in ${directory}`;
  if (caState !== undefined)
    return "with the former CA, so clients keep their certificates; the lost members are revoked";
  return `with a NEW CA, so all clients need new certificates; to keep an offline CA, first copy it to ${request.caDirectory}`;
}
