import { isLoopback, urlHost } from "../../platform/address/index.ts";
import type { Settings } from "../../platform/config/index.ts";

/** A client listener that other machines can reach. */
export function findExposedUrl({ listenClientUrls, listenClientHttpUrls }: Settings): string | undefined {
  const urls = [...listenClientUrls, ...listenClientHttpUrls].map(({ href }) => href);
  return urls.find(isExposed);
}

/** Whether other machines can connect to a client listener without a certificate. */
export function admitsAnyHost(settings: Settings): boolean {
  const requiresCertificate = settings.trustedCaFile !== "" || (settings.clientCertAuth && settings.certFile !== "");
  const urls = [...settings.listenClientUrls, ...settings.listenClientHttpUrls];
  return urls.some(({ href, scheme }) => isExposed(href) && !(scheme === "https" && requiresCertificate));
}

function isExposed(url: string): boolean {
  return !url.startsWith("unix") && !isLoopback(urlHost(url));
}
