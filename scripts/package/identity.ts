// Names and descriptions of the packages. They have the names of Debian's and Fedora's packages, so that the appliance
// replaces them by an upgrade; the epoch, which is above any vendor's, keeps those from replacing the appliance.
import { readFileSync } from "node:fs";
import { join } from "node:path";

export const root = join(import.meta.dirname, "../..");

const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly version: string;
  readonly description: string;
};

export const identity = {
  debName: "etcd-server",
  rpmName: "etcd",
  epoch: 99,
  version: manifest.version,
  release: 1,
  summary: "highly available key-value store, with its client tools",
  description: [
    "A server that is wire-compatible with upstream etcd: its clients, members and",
    "tools work with it unchanged. Acknowledged writes survive any crash.",
    "The package includes etcdctl, etcdutl, the runtime they need, units for",
    "systemd, alert rules for Prometheus and a dashboard for Grafana.",
  ],
} as const;

/**
 * The Maintainer of a deb and the Packager of an rpm, from Debian's usual variables. The default address is in a domain
 * that cannot exist (RFC 2606).
 * @throws {Error} if the result is not `Name <address>`
 */
export function findMaintainer({ DEBFULLNAME, DEBEMAIL }: NodeJS.ProcessEnv = process.env): string {
  // Debian's tools also accept a name in DEBEMAIL.
  const [, name, address = DEBEMAIL] = /^(.+?) *<(.*)>$/.exec(DEBEMAIL ?? "") ?? [];
  const maintainer = `${DEBFULLNAME || name || "etcd-appliance"} <${address || "maintainer@unset.invalid"}>`;
  if (/^[^<>%\n]+ <[^<>%@\s]+@[^<>%@\s]+>$/.test(maintainer)) return maintainer;
  const remedy = "set DEBFULLNAME to a name and DEBEMAIL to an address";
  throw new Error(`Cannot use ${JSON.stringify(maintainer)} as the maintainer of the packages: ${remedy}`);
}

/** One CPU architecture, under all its names. */
export interface Architecture {
  /** For Node and npm. */
  readonly node: "x64" | "arm64";
  readonly deb: "amd64" | "arm64";
  readonly rpm: "x86_64" | "aarch64";
  /** Prefix of the GNU tools for it. */
  readonly gnu: string;
}

export const architectures: readonly Architecture[] = [
  { node: "x64", deb: "amd64", rpm: "x86_64", gnu: "x86_64-linux-gnu" },
  { node: "arm64", deb: "arm64", rpm: "aarch64", gnu: "aarch64-linux-gnu" },
];
