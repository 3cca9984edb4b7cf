// Keys, certificates and versions that must match.

import type { EtcdUrl } from "../../address/index.ts";
import type { SettingName } from "../table/settings-table.ts";
import { type Resolved, type Rule, ruleViolation } from "./rule.ts";

/** Settings of a certificate and its key. */
export const tlsPairs = [
  { cert: "certFile", key: "keyFile" },
  { cert: "clientCertFile", key: "clientKeyFile" },
  { cert: "peerCertFile", key: "peerKeyFile" },
  { cert: "peerClientCertFile", key: "peerClientKeyFile" },
] as const;

const keyWithCertificate: Rule = (resolved) =>
  tlsPairs.flatMap(({ cert, key }) => {
    const certFile = resolved.settings[cert];
    const keyFile = resolved.settings[key];
    if ((certFile === "") === (keyFile === "")) return [];
    const reason = `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`;
    const { flag: certFlag } = resolved.provenance[cert];
    const allowed = `${certFlag} and ${resolved.provenance[key].flag} together`;
    return [ruleViolation(resolved, [cert, key], { reason, allowed })];
  });

function isTls(url: EtcdUrl): boolean {
  return url.scheme === "https" || url.scheme === "unixs";
}

function hasClientCertificate({ settings }: Resolved): boolean {
  return settings.autoTls || (settings.certFile !== "" && settings.keyFile !== "");
}

function hasPeerCertificate({ settings }: Resolved): boolean {
  return settings.peerAutoTls || (settings.peerCertFile !== "" && settings.peerKeyFile !== "");
}

function withoutCertificate(
  resolved: Resolved,
  name: "listenPeerUrls" | "listenClientUrls" | "listenClientHttpUrls" | "listenMetricsUrls",
  reason: (url: EtcdUrl) => string,
) {
  return resolved.settings[name].filter(isTls).map((url) => {
    const names: [SettingName] = [name];
    const allowed = "http URLs, or https URLs with a certificate and key";
    return ruleViolation(resolved, names, { reason: reason(url), allowed });
  });
}

const clientCertificate: Rule = (resolved) => {
  if (hasClientCertificate(resolved)) return [];
  const forClients = (url: EtcdUrl) =>
    `TLS key/cert (--cert-file, --key-file) must be provided for client url ${url.href} with HTTPS scheme`;
  const forMetrics = () => "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url";
  return [
    ...withoutCertificate(resolved, "listenClientUrls", forClients),
    ...withoutCertificate(resolved, "listenClientHttpUrls", forClients),
    ...withoutCertificate(resolved, "listenMetricsUrls", forMetrics),
  ];
};

const peerCertificate: Rule = (resolved) => {
  if (hasPeerCertificate(resolved)) return [];
  return withoutCertificate(
    resolved,
    "listenPeerUrls",
    (url) =>
      `TLS key/cert (--peer-cert-file, --peer-key-file) must be provided for peer url ${url.href} with HTTPS scheme`,
  );
};

/**
 * Without a CA file, upstream accepts the certificates of all public CAs, which anyone can get. With a self-signed
 * certificate, it requests none. Public CAs are safe only together with a list of allowed names.
 */
const trustedCa: Rule = (resolved) => {
  const { settings } = resolved;
  const sides = [
    {
      name: "clientCertAuth",
      prefix: "",
      urls: [...settings.listenClientUrls, ...settings.listenClientHttpUrls, ...settings.listenMetricsUrls],
      isSelfSigned: settings.autoTls && settings.certFile === "" && settings.trustedCaFile === "",
      isRestricted: settings.trustedCaFile !== "" || settings.clientCertAllowedHostname.length > 0,
    },
    {
      name: "peerClientCertAuth",
      prefix: "peer-",
      urls: settings.listenPeerUrls,
      // Such peers ignore a CA file.
      isSelfSigned: settings.peerAutoTls && settings.peerCertFile === "",
      isRestricted:
        settings.peerTrustedCaFile !== "" ||
        settings.peerCertAllowedHostname.length + settings.peerCertAllowedCn.length > 0,
    },
  ] as const;
  return sides.flatMap(({ name, prefix, urls, isSelfSigned, isRestricted }) => {
    if (!settings[name] || !urls.some(isTls) || (isRestricted && !isSelfSigned)) return [];
    const reason = isSelfSigned
      ? `with --${prefix}auto-tls, anyone could connect without a certificate`
      : `without --${prefix}trusted-ca-file, anyone could connect with a certificate of a public CA`;
    const allowed = `false, or true together with ${prefix}cert-file and ${prefix}trusted-ca-file`;
    return [ruleViolation(resolved, [name], { reason, allowed })];
  });
};

/** Certificates are checked either by CN or by SAN. */
const allowedNames: Rule = (resolved) => {
  const { peerCertAllowedCn: cns, peerCertAllowedHostname: hostnames } = resolved.settings;
  if (cns.length === 0 || hostnames.length === 0) return [];
  const reason = `AllowedCNs and AllowedHostnames are mutually exclusive (cns=${listed(cns)}, hostnames=${listed(hostnames)})`;
  const allowed = "one of peer-cert-allowed-cn and peer-cert-allowed-hostname";
  return [ruleViolation(resolved, ["peerCertAllowedCn", "peerCertAllowedHostname"], { reason, allowed })];
};

/** Formats a list as Go does with %q. */
function listed(names: readonly string[]): string {
  return `[${names.map((name) => JSON.stringify(name)).join(" ")}]`;
}

const versions: Rule = (resolved) => {
  const { tlsMinVersion: min, tlsMaxVersion: max, cipherSuites } = resolved.settings;
  if (max !== "" && min > max) {
    const reason = `min version (${min}) is greater than max version (${max})`;
    const allowed = "tls-min-version not newer than tls-max-version";
    return [ruleViolation(resolved, ["tlsMinVersion", "tlsMaxVersion"], { reason, allowed })];
  }
  if (min === "TLS1.3" && cipherSuites.length > 0) {
    const reason = "cipher suites cannot be configured when only TLS1.3 is enabled";
    return [ruleViolation(resolved, ["cipherSuites"], { reason, allowed: '"" or tls-min-version TLS1.2' })];
  }
  return [];
};

/** Rejects a validity of zero years, with which a self-signed certificate would expire immediately. */
const selfSignedValidity: Rule = (resolved) => {
  const { autoTls, peerAutoTls, selfSignedCertValidityYears } = resolved.settings;
  if (selfSignedCertValidityYears > 0 || !(autoTls || peerAutoTls)) return [];
  const reason = "selfSignedCertValidity is invalid,it should be greater than 0";
  return [ruleViolation(resolved, ["selfSignedCertValidityYears"], { reason, allowed: "at least 1" })];
};

const renewalFiles: Rule = (resolved) => {
  const { autoRenewCerts, trustedCaFile, certFile, clientCertFile } = resolved.settings;
  if (!autoRenewCerts || (trustedCaFile !== "" && certFile + clientCertFile !== "")) return [];
  const allowed = "auto-renew-certs together with trusted-ca-file, and cert-file or client-cert-file";
  return [ruleViolation(resolved, ["autoRenewCerts"], { reason: "there is no certificate to renew", allowed })];
};

export const tlsRules: readonly Rule[] = [
  keyWithCertificate,
  clientCertificate,
  peerCertificate,
  trustedCa,
  allowedNames,
  versions,
  selfSignedValidity,
  renewalFiles,
];
