// The file that `etcdctl cluster grow` writes for a machine, and `etcdctl init --from` reads there: the cluster's
// addresses and the certificates of the member.

import { readFile } from "node:fs/promises";
import { decodeFileText } from "../../platform/config/index.ts";
import { type MovedPeers, replaceFile } from "../../platform/host/index.ts";
import { certificateDirectory, filesIn } from "../certs/host-settings.ts";
import { recordChange } from "../durable-changes.ts";
import { invalidArgument, ioFailure } from "../error.ts";
import { type JoinPlan, type Ports, url } from "../init/plan.ts";
import { parseHosts } from "../init/validate.ts";
import type { MemberReport } from "./cluster-access.ts";
import { parsePort } from "./local-member.ts";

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
  /** PEM and DER texts in base64, by the name of the file beside the settings; empty if they must be there already. */
  readonly certificates: Readonly<Record<string, string>>;
  /** Whether the machine may hold data of the abandoned cluster, which is then moved aside. */
  readonly replacesData: boolean;
  /** All members with their addresses. Set only for a member that keeps its data and changes its address. */
  readonly movedCluster?: string;
  /** Set only for an offline move, during which all members were down. */
  readonly moved?: MovedPeers;
}

/** The file may contain a private key. */
const fileMode = 0o600;

export async function writeJoinFile(path: string, file: JoinFile): Promise<void> {
  try {
    await replaceFile(path, `${JSON.stringify(file, undefined, 2)}\n`, { mode: fileMode });
    recordChange(`${path} is written`);
  } catch (error) {
    throw ioFailure(`cannot write ${path}: ${(error as Error).message}`);
  }
}

/** @throws {AdminError} */
export async function readJoinFile(path: string): Promise<JoinFile> {
  const bytes = await readFile(path).catch((error: Error) => {
    throw ioFailure(`cannot read ${path}: ${error.message}`);
  });
  const wrong = (reason: string) => invalidArgument(`${path} is not a join file written by etcdctl cluster: ${reason}`);
  let file: JoinFile;
  try {
    file = JSON.parse(decodeFileText(bytes).text) as JoinFile;
  } catch (error) {
    throw wrong((error as Error).message);
  }
  if (file?.format !== 1) throw wrong("its format is unknown");
  const { address, certificates, dataDir, name, peerUrls, ports } = file;
  const areTexts = [name, address, dataDir, ...(peerUrls ?? [0])].every((x) => typeof x === "string");
  if (!areTexts || !Number.isInteger(ports?.client) || !Number.isInteger(ports?.peer)) {
    throw wrong("settings are missing");
  }
  if (typeof (file.movedCluster ?? "") !== "string") throw wrong("movedCluster is not a string");
  const moved = Object.values(file.moved ?? {});
  if (!moved.every(({ from, to }) => Array.isArray(from) && Array.isArray(to))) {
    throw wrong("moved has no URLs");
  }
  parseHosts(`${name}=${address}`, path);
  const known = certificateNames(name);
  const other = Object.keys(certificates ?? {}).find((key) => !known.includes(key));
  if (other !== undefined) throw wrong(`it contains the unexpected file ${JSON.stringify(other)}`);
  return file;
}

function certificateNames(name: string): string[] {
  return ["ca.crt", "revoked.crl", `${name}.crt`, `${name}.key`];
}

export function formatPeerUrl({ address, isSecure, ports }: JoinFile): string {
  return urlAt(address, ports.peer, isSecure);
}

export function urlAt(host: string, port: number, isSecure: boolean): string {
  return url({ certificates: isSecure ? "tls" : undefined }, { host, port });
}

/** For a member that keeps its data and ports. */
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

/** For the settings file at this path. */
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
