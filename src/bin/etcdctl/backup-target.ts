// The cluster that `etcdctl backup` connects to: that of this machine's member, unless endpoints are given.
import { dirname, join } from "node:path";
import type { BackupTarget } from "../../admin/backup/find-sources.ts";
import { caFileName } from "../../admin/certs/ca-file.ts";
import { identityFile } from "../../admin/certs/identity-files.ts";
import type { CliInvocation } from "../../platform/cli/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { type CommandConfig, loadCommandConfig } from "./connection.ts";

/** Settings of this machine's member; empty if they are not set. */
interface OwnMember {
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly dataDir: string;
  readonly trustedCaFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly portable?: BackupTarget["settings"];
}

interface LoadedTarget extends Pick<CommandConfig, "output"> {
  /** Reads the member's settings again. */
  findTarget(): Promise<BackupTarget>;
}

/** @throws {CliError} */
export async function loadTarget(invocation: CliInvocation): Promise<LoadedTarget> {
  const { flags, io } = invocation;
  const isGiven = (flag: string): boolean =>
    flags.isGiven(flag) || io.env[`ETCDCTL_${flag.toUpperCase().replace("-", "_")}`] !== undefined;
  const [hasEndpoints, hasTls] = [
    ["endpoints", "discovery-srv"].some(isGiven),
    ["cacert", "cert", "key"].some(isGiven),
  ];
  const readTarget = async () => {
    const member = await readOwnMember(invocation);
    const isOwnMember = !hasEndpoints && member.clientUrls.length > 0;
    return { member, isOwnMember, tls: isOwnMember && !hasTls ? await chooseCertificate(member) : undefined };
  };
  const first = await readTarget();
  if (first.isOwnMember) flags.set("endpoints", first.member.clientUrls.join());
  if (first.tls !== undefined) {
    const { caFile: cacert, certFile: cert, keyFile: key } = first.tls;
    for (const [flag, path] of Object.entries({ cacert, cert, key })) flags.set(flag, path);
  }
  const { output, clientOptions, options } = await loadCommandConfig(invocation);
  const findTarget = async (): Promise<BackupTarget> => {
    const { member, isOwnMember, tls } = await readTarget();
    const own = {
      ...(isOwnMember ? { endpoints: member.clientUrls } : {}),
      ...(tls === undefined ? {} : { tls: { ...clientOptions.tls, ...tls } }),
    };
    const { dataDir, trustedCaFile } = member;
    return {
      connect: { clientOptions: { ...clientOptions, ...own }, options },
      isOwnMember,
      settings: member.portable,
      dataDir: dataDir || undefined,
      sharedCaFile: trustedCaFile === "" ? undefined : join(dirname(trustedCaFile), caFileName),
    };
  };
  return { output, findTarget };
}

/** Reads the member's settings file. If that is missing, invalid or unreadable, it uses the ETCD_* variables. */
async function readOwnMember({ flags, io: { env } }: CliInvocation): Promise<OwnMember> {
  const file = flags.text("member-file");
  if (file !== "" && (await pathExists(file).catch(() => false))) {
    const { resolveMemberSettings } = await import("../../admin/certs/host-settings.ts");
    const { listPortableSettings } = await import("../../admin/init/operator-settings.ts");
    const resolution = await resolveMemberSettings(file).catch(() => undefined);
    const clientUrls = resolution?.settings.advertiseClientUrls.map(({ href }) => href) ?? [];
    // The default URL suggests that the file is as installed, and that the server was configured in another way.
    if (resolution !== undefined && clientUrls.join() !== "http://localhost:2379") {
      return { ...resolution.settings, clientUrls, portable: listPortableSettings(resolution) };
    }
  }
  return {
    name: env.ETCD_NAME || "default",
    clientUrls: (env.ETCD_ADVERTISE_CLIENT_URLS ?? "").split(/[\s,]+/).filter((url) => url !== ""),
    dataDir: env.ETCD_DATA_DIR ?? "",
    trustedCaFile: env.ETCD_TRUSTED_CA_FILE ?? "",
    certFile: env.ETCD_CERT_FILE ?? "",
    keyFile: env.ETCD_KEY_FILE ?? "",
  };
}

/** The backup identity, or else the member's certificate, which is valid for clients. */
async function chooseCertificate({ name, clientUrls, trustedCaFile: caFile, certFile, keyFile }: OwnMember) {
  if (caFile === "" || certFile === "" || !clientUrls.some((url) => url.startsWith("https://"))) return undefined;
  const identity = identityFile("backup", { name, trustedCaFile: caFile });
  return (await pathExists(identity))
    ? { caFile, certFile: identity, keyFile: identity }
    : { caFile, certFile, keyFile };
}
