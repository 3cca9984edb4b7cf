// The file that `etcdctl cluster` writes for a machine, and `etcdctl init --from` reads there: the cluster's addresses
// and the certificates of the member or proxy. It never contains the CA's key.

import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { buffer } from "node:stream/consumers";
import { errorMessage } from "../../platform/base/index.ts";
import { decodeFileText, isMisdecoded } from "../../platform/config/index.ts";
import { makeDurableDirectory, replaceFile } from "../../platform/host/index.ts";
import type { MovedPeers } from "../../store/datadir/layout/index.ts";
import { type PortableBackups, validatePortableBackups } from "../backup/cluster-backups.ts";
import { filesIn } from "../certs/holder-files.ts";
import { certificateDirectory } from "../certs/host-settings.ts";
import { recordChange } from "../durable-changes.ts";
import { invalidArgument, ioFailure } from "../error.ts";
import type { PortableSettings } from "../init/operator-settings.ts";
import { type JoinPlan, type Ports, url } from "../init/plan.ts";
import { parseHosts } from "../init/validate.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { parsePort } from "./local-member.ts";

/** PEM and DER texts in base64, by the name of their file in the directory for certificates. */
export type EmbeddedFiles = Readonly<Record<string, string>>;

export interface JoinFile {
  readonly format: 1;
  readonly name: string;
  /** How the others reach the machine. */
  readonly address: string;
  readonly dataDir: string;
  readonly ports: Ports;
  readonly isSecure: boolean;
  /** Peer URLs of existing members, used to check whether this one was added. */
  readonly peerUrls: readonly string[];
  /** Empty if the machine needs no certificates or must already have them. */
  readonly certificates: EmbeddedFiles;
  /** The admin and backup identities. */
  readonly identities?: EmbeddedFiles;
  /** The settings that the operator has chosen for the member that wrote the file. */
  readonly settings?: PortableSettings;
  /** The backups of that member. They may include the credentials of a bucket. */
  readonly backups?: PortableBackups;
  /** Whether the machine may hold the data of a former member, which is then moved aside. */
  readonly replacesData: boolean;
  /** All members with their addresses. Set only for a member that keeps its data and changes its address. */
  readonly movedCluster?: string;
  /** Set only for an offline move, during which all members were down. */
  readonly moved?: MovedPeers;
}

/** The join file of a proxy. It has a format number of its own. */
export interface ProxyJoinFile {
  readonly format: 2;
  readonly name: string;
  /** The address at which the proxy serves other machines. Absent if it serves only its own host. */
  readonly address?: string;
  readonly dataDir: string;
  readonly port: number;
  /** Client URLs of the members. */
  readonly endpoints: readonly string[];
  readonly isReadonly: boolean;
  /** Acts like `init --recommended`. */
  readonly isRecommended?: boolean;
  /** Further settings that the operator has given. */
  readonly settings?: PortableSettings;
  /** Empty without TLS. */
  readonly certificates: EmbeddedFiles;
}

/** The join file of `cluster enable-tls`. The member or proxy keeps its other settings. */
export interface TlsJoinFile {
  readonly format: 3;
  readonly name: string;
  readonly address: string;
  /** A member adds TLS to its listeners or requires it, and a proxy uses it to connect. */
  readonly change: "add" | "require" | "proxy";
  /** In hex. */
  readonly clusterId: string;
  /** The members' client URLs with TLS. */
  readonly endpoints: readonly string[];
  /** Includes a member's identities. */
  readonly certificates: EmbeddedFiles;
}

/** The join file of `cluster set`. */
export interface SettingsJoinFile {
  readonly format: 4;
  readonly name: string;
  readonly address: string;
  /** In hex. */
  readonly clusterId: string;
  /** An empty value unsets. */
  readonly settings: PortableSettings;
  readonly backups?: PortableBackups;
  /** Whether the member restarts even if it has these settings, because the command waits for that. */
  readonly alwaysRestarts?: boolean;
}

export type AnyJoinFile = (JoinFile | ProxyJoinFile | TlsJoinFile | SettingsJoinFile) & Trial;

export interface Trial {
  /** A trial has no certificates, and serves only for `--dry-run`. */
  readonly isTrial?: boolean;
}

/** The file may contain a private key. */
const fileMode = 0o600;

export async function writeJoinFile(path: string, file: AnyJoinFile): Promise<void> {
  try {
    await makeDurableDirectory(dirname(path), { mode: 0o700 });
    await replaceFile(path, `${JSON.stringify(file, undefined, 2)}\n`, { mode: fileMode });
    recordChange(`${path} is written`);
  } catch (error) {
    throw ioFailure(`cannot write ${path}: ${errorMessage(error)}`);
  }
}

/** @throws {AdminError} */
export async function readJoinFile(path: string): Promise<AnyJoinFile> {
  // /dev/stdin cannot be opened if it is a socket, or another user's pipe.
  const bytes = await (path === "/dev/stdin" ? buffer(process.stdin) : readFile(path)).catch((error: Error) => {
    throw ioFailure(`cannot read ${path}: ${error.message}`);
  });
  const wrong = (reason: string) => invalidArgument(`${path} is not a join file written by etcdctl cluster: ${reason}`);
  const text = decodeFileText(bytes);
  if (isMisdecoded(text)) throw wrong("it is not UTF-8");
  let file: AnyJoinFile;
  try {
    file = JSON.parse(text) as AnyJoinFile;
  } catch (error) {
    throw wrong(errorMessage(error));
  }
  if (![1, 2, 3, 4].includes(file?.format)) throw wrong("its format is unknown");
  const reason = validateFile(file);
  if (reason !== undefined) throw wrong(reason);
  parseHosts(`${file.name}=${file.address ?? "localhost"}`, path);
  return file;
}

function validateFile(file: AnyJoinFile): string | undefined {
  if (file.format === 4) return typeof file.clusterId === "string" ? validateSettings(file) : "settings are missing";
  if (file.format !== 3) return file.format === 1 ? validateMemberFile(file) : validateProxyFile(file);
  const { certificates, change, endpoints, name } = file;
  const isComplete =
    ["add", "require", "proxy"].includes(change) && Array.isArray(endpoints) && certificates instanceof Object;
  if (!isComplete) return "settings are missing";
  return validateEmbedded(certificates, change === "proxy" ? [`${name}-proxy.pem`] : listMemberFiles(name));
}

function listMemberFiles(name: string): string[] {
  return [".crt", ".key", "-admin.pem", "-backup.pem"].map((suffix) => name + suffix);
}

function validateMemberFile(file: JoinFile): string | undefined {
  const { address, certificates, dataDir, identities, name, peerUrls, ports } = file;
  const areTexts = [name, address, dataDir, ...(peerUrls ?? [0])].every((x) => typeof x === "string");
  if (!areTexts || !Number.isInteger(ports?.client) || !Number.isInteger(ports?.peer)) return "settings are missing";
  if (typeof (file.movedCluster ?? "") !== "string") return "movedCluster is not a string";
  const moved = Object.values(file.moved ?? {});
  if (!moved.every(({ from, to }) => Array.isArray(from) && Array.isArray(to))) return "moved has no URLs";
  return validateSettings(file) ?? validateEmbedded({ ...certificates, ...identities }, listMemberFiles(name));
}

function validateSettings({ settings = {}, backups }: Pick<JoinFile, "settings" | "backups">): string | undefined {
  const isSetting = ([variable, value]: [string, unknown]) => /^ETCD_\w+$/.test(variable) && typeof value === "string";
  if (!Object.entries(settings).every(isSetting)) return "its settings are not variables with strings";
  return backups === undefined ? undefined : validatePortableBackups(backups);
}

function validateProxyFile(file: ProxyJoinFile): string | undefined {
  const { certificates, dataDir, endpoints, name, port } = file;
  const hasEndpoints = Array.isArray(endpoints) && endpoints.length > 0;
  const areTexts = hasEndpoints && [name, dataDir, ...endpoints].every((x) => typeof x === "string");
  if (!areTexts || !Number.isInteger(port) || !(certificates instanceof Object)) return "settings are missing";
  return validateSettings(file) ?? validateEmbedded(certificates, [`${name}-proxy.pem`]);
}

function validateEmbedded(files: EmbeddedFiles, ownNames: readonly string[]): string | undefined {
  const known = ["ca.crt", "revoked.crl", ...ownNames];
  const other = Object.keys(files).find((key) => !known.includes(key) || typeof files[key] !== "string");
  return other && `it contains the unexpected file ${JSON.stringify(other)}`;
}

export function formatPeerUrl({ address, isSecure, ports }: JoinFile): string {
  return urlAt(address, ports.peer, isSecure);
}

export function urlAt(host: string, port: number, isSecure: boolean): string {
  return url({ certificates: isSecure ? "tls" : undefined }, { host, port });
}

/** Returns the join file of a member that moves to `address` and keeps its data and ports. */
export function movedFile(
  { clientUrls, name, peerUrls }: Pick<MemberReport, "clientUrls" | "name" | "peerUrls">,
  address: string,
): JoinFile {
  return {
    format: 1,
    name,
    address,
    dataDir: "",
    ports: { client: parsePort(clientUrls[0]!), peer: parsePort(peerUrls[0]!) },
    isSecure: peerUrls[0]!.startsWith("https:"),
    peerUrls,
    certificates: {},
    replacesData: false,
  };
}

/** Converts a join file to the plan for `settingsFile`, whose location determines the certificate directory. */
export function toJoinPlan(file: JoinFile, settingsFile: string): JoinPlan {
  const { address, dataDir, isSecure, name, ports } = file;
  const certificates = isSecure ? certificateDirectory(settingsFile) : undefined;
  const place = { name, address, dataDir, ports, certificates };
  return { kind: "join", ...place, learner: true, add: false };
}

export function tlsOfMember(plan: JoinPlan) {
  if (plan.certificates === undefined) return undefined;
  const { caBundle, pairs } = filesIn(plan.certificates, plan.name);
  return { caFile: caBundle[0]!, certFile: pairs[0]!.cert, keyFile: pairs[0]!.key };
}
