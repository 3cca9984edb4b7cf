// The settings that an operator has chosen, as opposed to those that init generates. They stay in a file that is
// rewritten, and go with the cluster to new machines. Pure functions.

import { formatHostPort } from "../../platform/address/index.ts";
import { type RunResolution, type Settings, settingByVariable, toVariableName } from "../../platform/config/index.ts";
import { invalidArgument } from "../error.ts";
import type { ConfValues } from "../settings/edit-conf.ts";

/** Values by variable, as in join files and backups. In a URL, `{address}` stands for the machine's address. */
export type PortableSettings = Readonly<Record<string, string>>;

const addressPlaceholder = "{address}:";

/** The variables that init derives from a machine's name, address and certificates. */
const generated = new RegExp(
  `^ETCD_(${[
    "NAME|DATA_DIR|(LISTEN|ADVERTISE|INITIAL_ADVERTISE)_(CLIENT|PEER)_URLS|PROXY|PROXY_ENDPOINTS",
    "(PEER_)?(CLIENT_)?(CERT|KEY|TRUSTED_CA|CRL)_FILE|(PEER_)?(CLIENT_CERT_AUTH|AUTO_TLS)",
    "PEER_CERT_ALLOWED_(CN|HOSTNAME)|AUTO_RENEW_CERTS",
  ].join("|")})$`,
);
/** These would make a joining member start another cluster, or ignore its settings file. */
const conflicting = /^ETCD_(FORCE_NEW_CLUSTER|IMPORT_UPSTREAM_DATA|CONFIG_FILE|DISCOVERY.*)$/;
/** These variables are specific to one machine, so they are not copied to other members. */
const local = /^ETCD_(WAL_DIR|(EXPERIMENTAL_)?DISTRIBUTED_TRACING_INSTANCE_ID)$/;

/** A member uses these only until it has data. */
export function isBootstrapVariable(variable: string): boolean {
  return variable.startsWith("ETCD_INITIAL_CLUSTER");
}

/** Discovery cannot be combined with ETCD_INITIAL_CLUSTER. */
export function usesDiscovery({ discovery, discoverySrv, discoveryEndpoints }: Settings): boolean {
  return discovery !== "" || discoverySrv !== "" || discoveryEndpoints.length > 0;
}

function isChosen(variable: string): boolean {
  return !generated.test(variable) && !conflicting.test(variable) && !isBootstrapVariable(variable);
}

/** The settings of a member that the other members of its cluster should have too. */
export function listPortableSettings({ provenance, settings }: RunResolution): PortableSettings {
  const ownHosts = [...settings.advertiseClientUrls, ...settings.initialAdvertisePeerUrls].flatMap((url) =>
    url.kind === "tcp" && !["localhost", "127.0.0.1", "::1"].includes(url.host) ? [url.host] : [],
  );
  const generalize = (urls: string): string =>
    ownHosts.reduce((text, host) => text.replaceAll(`//${formatHostPort(host, "")}`, `//${addressPlaceholder}`), urls);
  return Object.fromEntries(
    Object.values(provenance).flatMap(({ source, flag, given }) => {
      const variable = toVariableName(flag);
      const isPortable = settingByVariable.has(variable) && isChosen(variable) && !local.test(variable);
      if (source.kind === "default" || !isPortable) return [];
      return [[variable, variable.startsWith("ETCD_LISTEN_") ? generalize(given) : given]];
    }),
  );
}

/** Replaces the `{address}` placeholder in each value with the address of the machine. */
export function localizeSettings(settings: PortableSettings = {}, address = "localhost"): ConfValues {
  const localize = (value: string): string => value.replaceAll(addressPlaceholder, formatHostPort(address, ""));
  return new Map(Object.entries(settings).map(([variable, value]) => [variable, localize(value)]));
}

/** Parses operands such as `ETCD_ENABLE_V2=true`. @throws {AdminError} that quotes no value */
export function parseSettingOperands(operands: readonly string[]): PortableSettings {
  const pairs = operands.map((operand) => {
    const [variable = "", ...value] = operand.split("=");
    if (value.length === 0 || !settingByVariable.has(variable)) {
      throw invalidArgument(`${JSON.stringify(variable)} sets no setting: expected a form like ETCD_LOG_LEVEL=warn`);
    }
    if (!isChosen(variable)) throw invalidArgument(`${variable} follows from the flags of init, and cannot be given`);
    return [variable, value.join("=")];
  });
  return Object.fromEntries(pairs);
}

/** The edits that give an existing file the planned settings and keep the operator's. An empty value unsets. */
export function listEdits(existing: ConfValues, planned: ConfValues): ConfValues {
  const edits = new Map([...planned].filter(([variable, value]) => value !== (existing.get(variable) ?? "")));
  for (const variable of existing.keys()) {
    if (!planned.has(variable) && !isChosen(variable) && !isBootstrapVariable(variable)) edits.set(variable, "");
  }
  // The URLs that a proxy advertises stay valid as long as its listeners stay.
  if (existing.has("ETCD_PROXY") && planned.has("ETCD_PROXY") && !edits.has("ETCD_LISTEN_CLIENT_URLS")) {
    if (!planned.has("ETCD_ADVERTISE_CLIENT_URLS")) edits.delete("ETCD_ADVERTISE_CLIENT_URLS");
  }
  // The operator may have added listeners, so the listen URLs are kept unless the advertised URLs change.
  for (const [listen, advertise] of [
    ["ETCD_LISTEN_CLIENT_URLS", "ETCD_ADVERTISE_CLIENT_URLS"],
    ["ETCD_LISTEN_PEER_URLS", "ETCD_INITIAL_ADVERTISE_PEER_URLS"],
  ] as const) {
    if (existing.has(listen) && existing.has(advertise) && !edits.has(advertise)) edits.delete(listen);
  }
  return edits;
}

/** Names the variables that a new file lacks or sets differently. Values are omitted, since they may be secret. */
export function describeLostSettings(before: ConfValues, after: ConfValues): string[] {
  const lost = [...before.keys()].filter((name) => after.get(name) !== before.get(name) && !isBootstrapVariable(name));
  const groups = Map.groupBy(lost, (name) => (after.has(name) ? "get new values" : "are dropped"));
  return [...groups].map(([fate, names]) => `these settings ${fate}: ${names.join(", ")}`);
}
