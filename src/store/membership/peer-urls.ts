import { etcdError } from "../../platform/base/index.ts";

const httpUrl = /^https?:\/\/(\[[0-9a-fA-F:.%a-z]+\]|[^:/?#[\]\s]*):\d*(\?[^#\s]*)?$/;
const unixUrl = /^unixs?:\/\/\S+$/;

/** Whether there is at least one URL, and each is either http(s) with a port and no path, or unix(s). */
export function arePeerUrls(urls: readonly string[]): boolean {
  return urls.length > 0 && urls.every((url) => httpUrl.test(url) || unixUrl.test(url));
}

/**
 * A member's URLs as given by a client, trimmed, sorted, and with the scheme in lower case.
 * @throws {EtcdError} MemberBadURLs, also if there are none.
 */
export function parsePeerUrls(texts: readonly string[]): string[] {
  const urls = texts.map((text) => text.trim().replace(/^\w+:/, (scheme) => scheme.toLowerCase()));
  if (!arePeerUrls(urls)) throw etcdError("MemberBadURLs");
  return urls.sort();
}
