// Validates member names, addresses and ports. `where` names the source of a value in error messages.

import { isIP } from "node:net";
import { isWildcard } from "../../platform/address/index.ts";
import { invalidArgument } from "../error.ts";
import type { Host, Ports } from "./plan.ts";

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;
const hostPattern = /^(?!-)[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*\.?$/;
/** More members make every write slower without more safety (etcd's FAQ recommends at most 7). */
const hostsMax = 15;
const portMax = 65_535;

export function checkMemberName(where: string, name: string): string {
  if (namePattern.test(name)) return name;
  const allowed = "letters, digits, dots, dashes and underscores";
  throw invalidArgument(`${where} may contain only ${allowed}: ${JSON.stringify(name)}`);
}

export function checkAddress(where: string, address: string): void {
  if (isIP(address) !== 0) {
    if (address.includes("%")) throw invalidArgument(`${where} must have no zone: ${address}`);
    if (!isWildcard(address)) return;
    throw invalidArgument(`${where} must be one machine's address, not a wildcard address: ${address}`);
  }
  if (hostPattern.test(address) && !/^[\d.]+$/.test(address)) return;
  const allowed = "an IP address or a host name, without a port";
  throw invalidArgument(`${where} must be ${allowed}: ${JSON.stringify(address)}`);
}

/**
 * Parses a list such as `m1=10.0.0.1,m2=10.0.0.2`.
 * @throws {AdminError}
 */
export function parseAddresses(text: string, where: string): Host[] {
  const hosts = text.split(",").map((pair): Host => {
    const [name = "", address = "", ...more] = pair.trim().split("=");
    if (name === "" || address === "" || more.length > 0) {
      throw invalidArgument(`${where} must be NAME=ADDRESS,...: ${JSON.stringify(pair)}`);
    }
    checkAddress(`the address of ${name} in ${where}`, address);
    return { name: checkMemberName(`a name in ${where}`, name), address };
  });
  for (const key of ["name", "address"] as const) {
    const twice = hosts.find((host, at) => hosts.findIndex((o) => o[key] === host[key]) !== at);
    if (twice !== undefined) throw invalidArgument(`${where} has ${twice[key]} twice`);
  }
  return hosts;
}

/** Like `parseAddresses`, for the members of a cluster. @throws {AdminError} */
export function parseHosts(text: string, where = "--cluster"): Host[] {
  const hosts = parseAddresses(text, where);
  if (hosts.length > hostsMax) {
    throw invalidArgument(`${where} has ${hosts.length} members, at most ${hostsMax} are allowed`);
  }
  return hosts;
}

/** @throws {AdminError} */
export function checkPorts({ client, peer }: Ports): void {
  checkPort("--client-port", client);
  checkPort("--peer-port", peer);
  if (client === peer) throw invalidArgument(`--client-port and --peer-port must differ: ${client}`);
}

/** @throws {AdminError} */
export function checkPort(where: string, port: number): void {
  if (port < 1 || port > portMax) throw invalidArgument(`${where} must be from 1 to ${portMax}: ${port}`);
}
