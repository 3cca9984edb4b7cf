// Parses and validates the proxy's flags.
import { readFile } from "node:fs/promises";
import { hostname } from "node:os";
import { type ClientOptions, type TlsOptions, tlsOfFlags } from "../../client/light/index.ts";
import type { Discovery } from "../../client/srv/index.ts";
import type { FlagValues } from "../../platform/cli/index.ts";
import { decodePasswordFile, tlsCipherSuites } from "../../platform/config/index.ts";
import { proxyLimits } from "./limits.ts";
import type { ProxyGroup } from "./services/members.ts";

/** TLS settings of the client listener. */
export interface ListenerTlsSettings {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caBundleFile: string;
  readonly revokedFile: string;
  readonly isAuto: boolean;
  readonly validityYears: number;
  readonly dataDir: string;
  readonly cipherSuites: readonly string[];
  readonly minVersion: "TLS1.2" | "TLS1.3";
  readonly maxVersion: "" | "TLS1.2" | "TLS1.3";
}

/** @throws {Error} that names the flag and its valid values */
export function proxyGroup(flags: FlagValues): ProxyGroup {
  const prefix = flags.text("resolver-prefix");
  const ttlSeconds = Number(flags.integer("resolver-ttl"));
  const advertised = flags.isGiven("advertise-client-url")
    ? flags.text("advertise-client-url")
    : toAdvertised(flags.text("listen-addr"));
  if (prefix !== "" && ttlSeconds < 1) {
    throw new Error(
      `invalid resolver-ttl ${ttlSeconds}; expected a positive number of seconds when --resolver-prefix is set`,
    );
  }
  if (prefix === "" && ttlSeconds > 0) {
    throw new Error('invalid resolver-prefix ""; expected a key prefix when --resolver-ttl is set');
  }
  if (prefix !== "" && advertised === "") {
    throw new Error('invalid advertise-client-url ""; expected the proxy address when --resolver-prefix is set');
  }
  return { advertised, prefix, ttlSeconds, host: hostname() };
}

/** An address for all interfaces means nothing to a client, so the machine's name replaces it. */
function toAdvertised(listenAddress: string): string {
  return listenAddress.replace(/^(0\.0\.0\.0|\[::\])?(?=:\d+$)/, hostname());
}

/** @throws {Error} */
export function listenerTls(flags: FlagValues): ListenerTlsSettings {
  const minVersion = tlsVersion(flags, "tls-min-version");
  const maxVersion = tlsVersion(flags, "tls-max-version");
  const cipherSuites = tlsCipherSuites.parse(flags.list("listen-cipher-suites").join(","));
  const validityYears = Number(flags.integer("self-signed-cert-validity"));
  const isAuto = flags.bool("auto-tls");
  if (minVersion === "TLS1.3" && maxVersion === "TLS1.2") {
    throw new Error("min version (TLS1.3) is greater than max version (TLS1.2)");
  }
  if (minVersion === "TLS1.3" && cipherSuites.length > 0) {
    throw new Error("cipher suites cannot be configured when only TLS1.3 is enabled");
  }
  if (isAuto && validityYears === 0) {
    throw new Error("invalid self-signed-cert-validity 0; expected at least 1 year");
  }
  const certFile = flags.text("cert-file");
  const keyFile = flags.text("key-file");
  if ((certFile === "") !== (keyFile === "")) {
    throw new Error(
      `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}] (--key-file, --cert-file)`,
    );
  }
  return {
    certFile,
    keyFile,
    isAuto,
    validityYears,
    cipherSuites,
    maxVersion,
    minVersion: minVersion === "" ? "TLS1.2" : minVersion,
    caBundleFile: flags.text("trusted-ca-file"),
    revokedFile: flags.text("client-crl-file"),
    dataDir: flags.text("data-dir"),
  };
}

function tlsVersion(flags: FlagValues, name: string): "" | "TLS1.2" | "TLS1.3" {
  const text = flags.text(name);
  if (text === "" || text === "TLS1.2" || text === "TLS1.3") return text;
  throw new Error(`${name} is invalid: unexpected TLS version "${text}" (must be one of: TLS1.2, TLS1.3)`);
}

/** The files for connections to members. */
export function clusterTls(flags: FlagValues, endpoints: readonly string[]): TlsOptions | undefined {
  return tlsOfFlags(
    {
      caFile: flags.text("cacert"),
      certFile: flags.text("cert"),
      keyFile: flags.text("key"),
      insecureSkipVerify: flags.bool("insecure-skip-tls-verify"),
      // As in upstream etcd, this flag alone makes all connections secure.
      insecureTransport: !flags.bool("insecure-skip-tls-verify"),
    },
    endpoints,
  );
}

export function parseDiscoveryFlags(flags: FlagValues): Discovery {
  return {
    domain: flags.text("discovery-srv"),
    serviceName: flags.text("discovery-srv-name"),
    isInsecure: flags.bool("insecure-discovery"),
    caFile: flags.text("cacert"),
    caSetting: "--cacert",
  };
}

/** @throws {Error} */
export function messageLimits(flags: FlagValues): {
  readonly sendBytesMax: number;
  readonly receiveBytesMax: number;
  /** The size limit for requests from clients. */
  readonly requestBytesMax: number;
} {
  const sendBytesMax = flags.number("max-send-bytes");
  const receiveBytesMax = flags.number("max-recv-bytes");
  if (sendBytesMax < 1 || receiveBytesMax < 1) {
    const name = sendBytesMax < 1 ? "max-send-bytes" : "max-recv-bytes";
    throw new Error(`invalid ${name} ${flags.integer(name)}; expected a positive number of bytes`);
  }
  return { sendBytesMax, receiveBytesMax, requestBytesMax: Math.max(proxyLimits.receiveBytesMin, sendBytesMax) };
}

/** The user for the proxy's own calls. @throws {Error} */
export async function loadCredentials(flags: FlagValues): Promise<ClientOptions["credentials"]> {
  const [user, file] = [flags.text("user"), flags.text("password-file")];
  if ((user === "") !== (file === "")) {
    const [missing, given] = user === "" ? ["user", "password-file"] : ["password-file", "user"];
    throw new Error(`invalid ${missing} "": required when --${given} is set`);
  }
  if (user === "") return undefined;
  const bytes = await readFile(file).catch((cause: Error) => {
    throw new Error(`Cannot read ${file} (--password-file): ${cause.message}`, { cause });
  });
  return { user, password: decodePasswordFile(bytes, file) };
}
