// Sets up a new machine from the copies in a bucket: as the first member of the rebuilt cluster, or for a rehearsal.
// Each step may be repeated.
import { randomBytes } from "node:crypto";
import { readdir } from "node:fs/promises";
import { type PortableBackups, withBackupChanges } from "../backup/cluster-backups.ts";
import type { ClusterFile } from "../backup/cluster-file.ts";
import { listRecipients } from "../backup/encryption.ts";
import { certificateDirectory, readMemberSettings } from "../certs/host-settings.ts";
import { type CertPaths, locateCa } from "../certs/paths.ts";
import { AdminError } from "../error.ts";
import { installConf, renderConf } from "../init/init.ts";
import type { PortableSettings } from "../init/operator-settings.ts";
import type { Plan } from "../init/plan.ts";
import { withRenewal } from "../init/secure-cluster.ts";
import type { Reporter } from "../reporter.ts";
import type { Environment } from "../run-child.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { type BackupLookup, locateBackups } from "./find-point.ts";
import { MemberData } from "./member-data.ts";
import { describeFormer, installCa } from "./prepare-machine.ts";

/** These mark the settings that an earlier run has written. */
const [rehearsalName, tokenPrefix] = ["rehearsal", "rebuilt-"];
/** The other settings may open ports, or send data to the production's collectors. */
const rehearsedSettings = ["ETCD_QUOTA_BACKEND_BYTES", "ETCD_ENABLE_V2"];

export interface RebuildRequest extends CertPaths {
  /** Undefined for a rehearsal. */
  readonly host: { readonly name: string; readonly address: string } | undefined;
  readonly dataDir: string;
  /** They take precedence over the former ones. */
  readonly givenSettings: PortableSettings;
}

type Progress = "new" | "has data" | "restored";

/** @throws {AdminError} if the machine has a member or proxy that this command has not set up */
export async function observeProgress({ settingsFile, host, dataDir }: RebuildRequest): Promise<Progress> {
  const { hasMemberData } = await import("../../store/datadir/index.ts");
  const config = await MachineConfig.read(settingsFile);
  config.requireReadable();
  const advice = "--from needs a new machine; to restore this machine's member, omit it";
  if (!config.isSetUp) {
    if (await hasMemberData({ dataDir, walDir: "" })) throw new AdminError(`${dataDir} has a member's data: ${advice}`);
    return "new";
  }
  const settings = await readMemberSettings(config);
  const isOwn =
    host === undefined
      ? settings.name === rehearsalName
      : settings.name === host.name && settings.initialClusterToken.startsWith(tokenPrefix);
  if (!isOwn) throw new AdminError(`${config.path} has the settings of ${settings.name}: ${advice}`);
  if (!(await hasMemberData(settings))) return "new";
  const note = await new MemberData(settings.dataDir, settings.walDir, await config.findAccount()).note();
  // A rehearsal has to read the copies each time.
  return host !== undefined && note !== undefined && note.isUnconfirmed !== true ? "restored" : "has data";
}

/** @param former - Undefined if the copies are not encrypted. */
export function planMember(request: RebuildRequest, former: ClusterFile | undefined): Plan {
  const { host, dataDir, settingsFile, givenSettings } = request;
  const { ports, hasTls } = describeFormer(former, host?.name);
  const settings = Object.entries(former?.settings ?? {}).filter(([name]) => host || rehearsedSettings.includes(name));
  const place = {
    dataDir,
    ports,
    certificates: hasTls ? certificateDirectory(settingsFile) : undefined,
    givenSettings: { ...Object.fromEntries(settings), ...givenSettings },
  };
  if (host === undefined) return { kind: "single", name: rehearsalName, address: undefined, ...place };
  return {
    kind: "cluster",
    name: host.name,
    hosts: [host],
    token: tokenPrefix + randomBytes(6).toString("hex"),
    ...place,
  };
}

interface SetupOptions extends CertPaths {
  /** The former CA, whose members are then revoked. Without it, a member with TLS gets a new one. */
  readonly caState: string | undefined;
  readonly env: Environment;
  readonly reporter: Reporter;
  readonly now: () => Date;
}

/** Does what `etcdctl init` does. @throws {AdminError} */
export async function setUpMember(member: Plan, options: SetupOptions): Promise<void> {
  const { caState, settingsFile, reporter, now } = options;
  if (caState !== undefined) await installCa(caState, { place: await locateCa(options), isDryRun: false });
  const plan = await withRenewal(member, options);
  const config = await (await MachineConfig.read(settingsFile)).replace(
    renderConf(plan, { joined: undefined, now: now() }),
  );
  const { secured, serviceFindings } = await installConf(plan, {
    ...options,
    config,
    otherHostsDirectory: "",
    skipCheck: false,
  }).catch((error: unknown) => {
    if (!(error instanceof AdminError)) throw error;
    const advice = "Copy the files that they name, or give other values after the flags, as in ETCD_LIMITS_FILE=";
    throw new AdminError(error.message.replace(/Use --skip-check.*/, advice), { kind: error.kind, cause: error });
  });
  for (const line of [`Wrote ${settingsFile}`, secured?.caNote ?? [], serviceFindings].flat()) reporter.info(line);
}

/**
 * The former settings of the backups, with the bucket as it is reached now. Release 1.4 and earlier did not save them:
 * the copies are then encrypted to the key that has opened them, and changes are recorded if they were before.
 * @param fetched - The directory of the restore point, if there is one.
 * @throws {AdminError}
 */
export async function recallBackups(
  former: ClusterFile | undefined,
  { lookup, fetched }: { readonly lookup: BackupLookup; readonly fetched: string | undefined },
): Promise<PortableBackups> {
  const copies = (await locateBackups(lookup)).copies!;
  const configured = copies.recipients ?? [];
  const recipients = former && configured.length === 0 ? await listRecipients(lookup.identityFile!) : configured;
  const hasChanges = fetched !== undefined && (await readdir(fetched)).some((name) => name.endsWith(".changes"));
  const variables = {
    ETCD_BACKUP_ENCRYPT_TO: recipients.join(),
    ETCD_BACKUP_CONTINUOUS: former?.backups === undefined && hasChanges ? "yes" : "",
    ...former?.backups,
    ETCD_BACKUP_COPY_TO: copies.to,
    ETCD_BACKUP_COPY_REGION: copies.region,
    ETCD_BACKUP_COPY_STYLE: copies.isVirtualHost ? "virtual-host" : "",
    ETCD_BACKUP_COPY_CREDENTIALS: copies.credentialsFile,
    ETCD_BACKUP_COPY_CACERT: copies.caFile,
    AWS_PROFILE: copies.profile ?? "",
  };
  return withBackupChanges(
    undefined,
    Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== "")),
  );
}
