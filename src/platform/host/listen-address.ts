import { lookup } from "node:dns/promises";
import { isIP } from "node:net";

interface HostPort {
  /** Without brackets; empty: every address of this machine. */
  readonly host: string;
  readonly port: number;
}

/** Parses `host:port`, `[::1]:port` or `:port`; undefined if it is none of them. */
export function parseHostPort(text: string): HostPort | undefined {
  const match = /^(?:\[([0-9a-fA-F:.%a-z]+)\]|([^:/[\]\s]*)):(\d{1,5})$/.exec(text);
  if (match === null || Number(match[3]) > 65_535) return undefined;
  return { host: match[1] ?? match[2]!, port: Number(match[3]) };
}

/**
 * The URL for `openListener` of an address that may have a name, as in `--listen-addr`.
 * @throws {Error} that names the setting, if the address is invalid or its name unknown
 */
export async function resolveListenUrl(
  address: string,
  { setting, scheme }: { readonly setting: string; readonly scheme: "http" | "https" },
): Promise<string> {
  const parsed = parseHostPort(address);
  if (parsed === undefined) {
    throw new Error(`Cannot listen on "${address}" (${setting}); expected host:port`);
  }
  const { host, port } = parsed;
  const ip = host === "" ? "0.0.0.0" : isIP(host) > 0 ? host : await resolveHost(host, setting);
  return `${scheme}://${ip.includes(":") ? `[${ip}]` : ip}:${port}`;
}

async function resolveHost(host: string, setting: string): Promise<string> {
  try {
    return (await lookup(host)).address;
  } catch (cause) {
    const reason = (cause as Error).message;
    throw new Error(`Cannot listen on "${host}" (${setting}): cannot resolve it: ${reason}`, { cause });
  }
}
