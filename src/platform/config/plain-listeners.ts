import type { Settings } from "./settings.ts";
import { rowOf } from "./table/settings-table.ts";
import type { EtcdUrl } from "./values/etcd-url.ts";

/** Logged once when a member starts with such listeners. */
export const plainListenersMessage =
  "plain HTTP on a network address: anyone on that network can read and modify all data";

export interface PlainListener {
  /** Without dashes. */
  readonly flag: string;
  readonly url: string;
}

/** Client and peer listeners with plain HTTP that other machines can reach. */
export function plainListeners(
  settings: Pick<Settings, "listenClientUrls" | "listenClientHttpUrls" | "listenPeerUrls">,
): PlainListener[] {
  return (["listenClientUrls", "listenClientHttpUrls", "listenPeerUrls"] as const).flatMap((name) =>
    settings[name]
      .filter((url) => isPlain(url) && !isLoopback(url))
      .map(({ href }) => ({ flag: rowOf(name).flag, url: href })),
  );
}

function isPlain({ scheme }: EtcdUrl): boolean {
  return scheme === "http";
}

function isLoopback(url: EtcdUrl): boolean {
  if (url.kind === "unix") return true;
  return url.host === "localhost" || url.host === "::1" || /^127\./.test(url.host);
}
