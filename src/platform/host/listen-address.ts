import { formatHostPort, lookupOneAddress, parseHostPort } from "../address/index.ts";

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
  const ip = host === "" ? "0.0.0.0" : await resolveHost(host, setting);
  return `${scheme}://${formatHostPort(ip, port)}`;
}

async function resolveHost(host: string, setting: string): Promise<string> {
  try {
    return await lookupOneAddress(host);
  } catch (cause) {
    const reason = (cause as Error).message;
    throw new Error(`Cannot listen on "${host}" (${setting}): cannot resolve it: ${reason}`, { cause });
  }
}
