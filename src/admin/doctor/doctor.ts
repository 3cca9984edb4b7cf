import { type Finding, sortBySeverity } from "../../platform/base/index.ts";
import { type ClientTls, examineServer, examineSettings } from "./examine.ts";
import { type BackupCheck, examineBackups, examineClusterBackups, locateMemberBackups } from "./examine-backups.ts";
import { examineCluster } from "./examine-cluster.ts";
import { examineHost, type LocalHost } from "./examine-host.ts";
import { examineMachines } from "./examine-machines.ts";
import { examineRecorder } from "./examine-recorder.ts";
import { type ClusterFacts, isMember } from "./facts.ts";
import { type GatherOptions, gatherFacts } from "./gather-facts.ts";

interface DoctorOptions extends GatherOptions {
  /** The caller's own TLS settings; not examined if absent. */
  readonly clientTls?: ClientTls | undefined;
  /** The backups on this machine; not examined if absent. */
  readonly backups?: BackupCheck | undefined;
  /** The member or proxy of this machine; not examined if absent. */
  readonly host?: LocalHost | undefined;
}

/** Examines a cluster without changing it. @returns the findings, most severe first @throws {AdminError} */
export async function diagnose(options: DoctorOptions): Promise<Finding[]> {
  const { clientTls, host } = options;
  const facts = await gatherFacts(options);
  const backups = options.backups && (await locateMemberBackups(options.backups, host));
  const own = backups && (await examineBackups(backups, facts.now));
  const lacksBackup = own !== undefined && own.length > 0 && own.every(({ code }) => code !== "backup-recent");
  const remote = [...examineCluster(facts), ...facts.servers.flatMap((server) => examineServer(server, facts))];
  return sortBySeverity([
    ...remote.map((found) => addMemberName(found, facts)),
    ...(host === undefined ? [] : await examineHost(host, { facts, remote })),
    ...(host === undefined ? [] : await examineMachines(host.file, facts)),
    ...(clientTls === undefined ? [] : await examineSettings(clientTls, facts.now)),
    ...(own ?? []),
    ...(lacksBackup ? await examineClusterBackups(facts, options.connect) : []),
    ...(backups === undefined ? [] : await examineRecorder(backups, { now: options.now() })),
  ]);
}

function addMemberName(found: Finding, { servers, members }: ClusterFacts): Finding {
  const server = servers.find(({ endpoint }) => endpoint === found.about);
  const name = server && members?.find((member) => isMember(server, member))?.name;
  return name ? { ...found, member: name } : found;
}
