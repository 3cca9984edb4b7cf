// SRV lookups with the search list of resolv.conf(5), as in Go. Node's resolver queries only the name itself.
import type { SrvRecord } from "node:dns";

interface SrvResolver {
  resolveSrv(name: string): Promise<SrvRecord[]>;
}

/**
 * Returns the records of the first search name that has any. If none has, it rejects with the error for `name` itself.
 */
export async function lookupSrv(name: string, resolver: SrvResolver): Promise<SrvRecord[]> {
  // These modules are loaded on first use, so that etcdctl does not pay for them at startup.
  const [{ readFile }, { hostname }] = await Promise.all([import("node:fs/promises"), import("node:os")]);
  const resolvConf = await readFile("/etc/resolv.conf", "utf8").catch(() => "");
  let failure: unknown;
  for (const candidate of listSearchNames(name, { resolvConf, hostname: hostname() })) {
    try {
      return await resolver.resolveSrv(candidate);
    } catch (error) {
      if (candidate === name) failure = error;
    }
  }
  throw failure;
}

const ndotsMax = 15;

/** The names to query, in order. `name` itself is one of them. */
export function listSearchNames(
  name: string,
  machine: { readonly resolvConf: string; readonly hostname: string },
): string[] {
  if (name.endsWith(".")) return [name];
  let domains: string[] = [];
  let ndots = 1;
  for (const line of machine.resolvConf.split("\n")) {
    const [keyword, ...values] = line.trim().split(/\s+/);
    if (keyword === "search") domains = values.filter((domain) => domain !== ".");
    if (keyword === "domain" && values.length > 0) domains = values.slice(0, 1);
    const option = keyword === "options" ? values.findLast((value) => value.startsWith("ndots:")) : undefined;
    if (option !== undefined) ndots = Math.min(ndotsMax, Number.parseInt(option.slice("ndots:".length), 10) || 0);
  }
  if (domains.length === 0) domains = /\.(.+)/.exec(machine.hostname)?.slice(1) ?? [];
  const searched = domains.map((domain) => `${name}.${domain.replace(/\.$/, "")}`);
  return name.split(".").length - 1 >= ndots ? [name, ...searched] : [...searched, name];
}
