import { uint } from "../values/numbers.ts";
import { bool, choice, textList, textSuchAs } from "../values/texts.ts";
import { tlsCipherSuites } from "../values/tls.ts";
import { setting } from "./setting.ts";
import { clientTlsSettings, peerTlsSettings } from "./tls.ts";

const tlsVersionUnknown = (given: string): string =>
  `unexpected TLS version ${JSON.stringify(given)} (must be one of: TLS1.2, TLS1.3)`;

/** Who may connect and how the connection is protected. */
export const securitySettings = {
  ...clientTlsSettings,
  ...peerTlsSettings,
  autoRenewCerts: setting({
    flag: "auto-renew-certs",
    kind: bool,
    default: "false",
    group: "security",
    usedBy: "all",
    help: "Renews certificates of etcdctl certs, and follows revocations and CA rotations; members share the CA's key for it",
  }),
  selfSignedCertValidityYears: setting({
    flag: "self-signed-cert-validity",
    kind: uint,
    default: "1",
    group: "security",
    usedBy: "all",
    help: "Validity in years of certificates created by auto-tls and peer-auto-tls",
  }),
  cipherSuites: setting({
    flag: "cipher-suites",
    kind: tlsCipherSuites,
    default: "",
    group: "security",
    usedBy: "all",
    help: "TLS cipher suites for clients and members, by their IANA names; when empty, a safe default",
  }),
  tlsMinVersion: setting({
    flag: "tls-min-version",
    kind: choice(["TLS1.2", "TLS1.3"], { unknown: tlsVersionUnknown }),
    default: "TLS1.2",
    emptyIsDefault: true,
    group: "security",
    usedBy: "all",
    help: "Minimum TLS version",
  }),
  tlsMaxVersion: setting({
    flag: "tls-max-version",
    kind: choice(["", "TLS1.2", "TLS1.3"], { unknown: tlsVersionUnknown }),
    default: "",
    group: "security",
    usedBy: "all",
    help: "Maximum TLS version; when empty, the newest supported",
  }),
  cors: setting({
    flag: "cors",
    kind: textList,
    default: "",
    group: "security",
    usedBy: "all",
    help: "Origins whose web pages may send requests, * for all; when empty, only the server's own",
  }),
  hostWhitelist: setting({
    flag: "host-whitelist",
    kind: textList,
    default: "",
    group: "security",
    usedBy: "all",
    help: "Allowed Host headers for requests without TLS, * for all; when empty, only browsers are restricted, to IP addresses, localhost and the advertised names",
  }),
  authToken: setting({
    flag: "auth-token",
    kind: textSuchAs('simple, jwt with its options, or "" for no tokens'),
    default: "simple",
    group: "auth",
    usedBy: "members",
    help: "Auth token type: simple, or jwt followed by comma-separated options: sign-method, pub-key, priv-key and ttl",
  }),
  authTokenTtlSeconds: setting({
    flag: "auth-token-ttl",
    kind: uint,
    default: "300",
    group: "auth",
    usedBy: "members",
    help: "TTL of a simple token in seconds since its last use",
  }),
  bcryptCost: setting({
    flag: "bcrypt-cost",
    kind: uint,
    default: "10",
    group: "auth",
    usedBy: "members",
    help: "Cost of hashing a password, 4 to 31; each increment doubles the time",
  }),
  limitsFile: setting({
    flag: "limits-file",
    kind: textSuchAs("the path of a readable YAML file"),
    default: "",
    group: "auth",
    usedBy: "members",
    help: "YAML file with per-user limits, reloaded when it changes. Upstream etcd has no such setting",
  }),
  auditLog: setting({
    flag: "audit-log",
    kind: textSuchAs("journal, stderr, or the path of a file, with a slash in it"),
    default: "",
    group: "auth",
    usedBy: "members",
    help: "Output of the audit log, which has a line for each client request: journal, stderr, or the path of a file; none when empty. Upstream etcd has no such setting",
  }),
};
