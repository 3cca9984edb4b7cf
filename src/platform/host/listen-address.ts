import { formatHostPort, lookupOneAddress, parseHostPort } from "../address/index.ts";
import { errorMessage } from "../base/index.ts";

/**
 * Converts `host:port`, as in `--listen-addr`, to a URL for `openListener`. A host name is resolved to an IP address.
 * @throws {Error} that names the setting, if the address is invalid or cannot be resolved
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
    const reason = errorMessage(cause);
    throw new Error(`Cannot listen on "${host}" (${setting}): cannot resolve it: ${reason}`, { cause });
  }
}
