// URLs and lists of them as the values of settings.

import { type EtcdUrl, parseUrl } from "../../address/index.ts";
import { type Kind, ValueError } from "./kind.ts";

/** @throws {ValueError} If etcd would not accept the text. */
export function parseEtcdUrl(given: string): EtcdUrl {
  const url = parseUrl(given);
  if (url.kind === "invalid") throw new ValueError(url.reason);
  return url;
}

/** Sorts URLs and removes duplicates, as etcd does. The order matters because member IDs are hashes of the list. */
export function sortedUrls(urls: readonly EtcdUrl[]): readonly EtcdUrl[] {
  const byHref = new Map(urls.map((url) => [url.href, url]));
  return [...byHref.keys()].sort().map((href) => byHref.get(href)!);
}

function urlListKind(options: { emptyAllowed: boolean }): Kind<readonly EtcdUrl[]> {
  return {
    name: "URL list",
    allowed: "a comma-separated list of URLs such as http://127.0.0.1:2379",
    parse(given) {
      if (given.trim() === "") {
        if (options.emptyAllowed) return [];
        throw new ValueError("no valid URLs given");
      }
      return sortedUrls(given.split(",").map(parseEtcdUrl));
    },
    format: (value) => value.map((url) => url.href).join(","),
  };
}

export const urlList: Kind<readonly EtcdUrl[]> = urlListKind({ emptyAllowed: false });
export const urlListOrEmpty: Kind<readonly EtcdUrl[]> = urlListKind({ emptyAllowed: true });
