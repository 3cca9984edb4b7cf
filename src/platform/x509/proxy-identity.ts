// What the certificate of `etcdctl cluster add-proxy` says about its host (decision 0043). The host user is the SAN
//
//   user-<name>.etcd.invalid
//
// where each UTF-8 byte of the name other than a-z and 0-9 is written as a hyphen and two hexadecimal digits.
import type { X509Certificate } from "node:crypto";
import { readSanText } from "./certificate.ts";

export interface ProxyIdentity {
  /** The machine ID, or the proxy's name if the CA is not shared. */
  readonly host: string;
  readonly user: string | undefined;
}

export function formatHostUserSan(user: string): string {
  const escaped = user.replace(/[^a-z\d]+/g, (text) => Buffer.from(text).toString("hex").replace(/../g, "-$&"));
  return `user-${escaped}.etcd.invalid`;
}

/** It must be the only SAN, so that the certificate is valid for no listener. A label has 63 bytes at most. */
export function findHostUser(sans: readonly string[]): string | undefined {
  const escaped = /^user-([a-z\d-]{1,58})\.etcd\.invalid$/.exec(sans.join())?.[1];
  return escaped?.replace(/(-[\da-f]{2})+/g, (hex) => Buffer.from(hex.replaceAll("-", ""), "hex").toString());
}

export function findProxyIdentity(certificate: X509Certificate): ProxyIdentity | undefined {
  const host = /^O=etcd proxy\nOU=(.+)$/.exec(certificate.subject ?? "")?.[1];
  if (host === undefined) return undefined;
  return { host, user: findHostUser([readSanText(certificate).replace(/^DNS:/, "")]) };
}
