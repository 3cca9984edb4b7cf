// A line that is ignored usually only causes a warning. If it was meant to restrict access, the server would be open to
// clients that the operator wants to keep out, so it does not start. Installers and Kubernetes leave many unrelated
// ETCD_* variables behind, so a name counts only if it can hardly mean anything else.
import { distance } from "fastest-levenshtein";
import { ConfigError } from "./config-error.ts";
import type { ConfigWarning, GivenValue } from "./readers/parsed-source.ts";
import type { Settings } from "./settings.ts";
import type { Source } from "./source.ts";
import { findRow, type SettingName } from "./table/settings-table.ts";

const editsMax = 2;

/** The settings that restrict access, and whether each restriction is in effect. A CA file requires certificates. */
const restrictions = {
  clientCertAuth: (one) => one.clientCertAuth || one.trustedCaFile !== "",
  trustedCaFile: (one) => one.trustedCaFile !== "",
  clientCrlFile: (one) => one.clientCrlFile !== "",
  clientCertAllowedHostname: (one) => one.clientCertAllowedHostname.length > 0,
  peerClientCertAuth: (one) => one.peerClientCertAuth || one.peerTrustedCaFile !== "",
  peerTrustedCaFile: (one) => one.peerTrustedCaFile !== "",
  peerCrlFile: (one) => one.peerCrlFile !== "",
  peerCertAllowedCn: (one) => one.peerCertAllowedCn.length > 0,
  peerCertAllowedHostname: (one) => one.peerCertAllowedHostname.length > 0,
  hostWhitelist: (one) => one.hostWhitelist.length > 0,
} satisfies Partial<Record<SettingName, (settings: Settings) => boolean>>;

type Restriction = keyof typeof restrictions;

interface IgnoredLine {
  /** A variable, or the dotted path of a YAML key. */
  readonly name: string;
  readonly value: string;
  readonly source: Source;
}

/** What an ignored line adds to its warning: the restriction that it evidently means, if there is one. */
export function findMeant(lines: readonly IgnoredLine[]): Pick<ConfigWarning, "meant"> {
  const meant = lines.flatMap(({ name, value, source }): GivenValue[] => {
    const isYaml = source.kind === "file" && source.style === "yaml";
    const key = isYaml ? name : /^\ufeff?(?:export\s+)?ETCD[_-](.*)$/is.exec(name)?.[1];
    const setting = key === undefined ? undefined : findRestriction(key.toLowerCase().replaceAll("_", "-"));
    if (setting === undefined) return [];
    const { flag, kind } = findRow(setting);
    const restricts = kind.isSwitch ? /^(1|t|true|yes|on)$/i.test(value) : value !== "" && value !== "*";
    return restricts ? [{ setting, flag, text: value, source }] : [];
  });
  return meant.length === 0 ? {} : { meant };
}

function findRestriction(key: string): Restriction | undefined {
  // A digit tells instances apart.
  if (/\d/.test(key)) return undefined;
  const isNear = (known: string): boolean =>
    Math.abs(key.length - known.length) <= editsMax &&
    // ETCD_PEER_CA_FILE and ETCD_PEER_CRT_FILE are not misspellings of ETCD_PEER_CRL_FILE.
    key.includes("crl") === known.includes("crl") &&
    distance(key, known) <= editsMax;
  return (Object.keys(restrictions) as Restriction[]).find((name) => {
    const { flag, yaml } = findRow(name);
    return isNear(flag) || isNear(yaml ?? flag);
  });
}

/** An error for each ignored line whose restriction is not in effect otherwise. */
export function listIgnoredRestrictions(settings: Settings, warnings: readonly ConfigWarning[]): ConfigError[] {
  return warnings.flatMap(({ message, meant = [] }) =>
    meant
      .filter(({ setting }) => !restrictions[setting as Restriction](settings))
      .map(({ flag, text, source }) => {
        const reason = `--${flag} restricts access, but its line is ignored`;
        const allowed = "a line that takes effect, or none";
        return new ConfigError({ setting: flag, given: text, source, reason, allowed, hint: message, exitCode: 1 });
      }),
  );
}
