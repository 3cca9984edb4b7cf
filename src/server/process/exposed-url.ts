import { isLoopback, urlHost } from "../../platform/address/index.ts";
import type { Settings } from "../../platform/config/index.ts";

/** A client listener that other machines can reach. */
export function findExposedUrl({ listenClientUrls, listenClientHttpUrls }: Settings): string | undefined {
  const urls = [...listenClientUrls, ...listenClientHttpUrls].map(({ href }) => href);
  return urls.find((url) => !url.startsWith("unix") && !isLoopback(urlHost(url)));
}
