import { isLoopback } from "../address/index.ts";
import { type TlsReport, withTls } from "../base/index.ts";
import type { Settings } from "./settings.ts";
import { findRow } from "./table/settings-table.ts";

/** This is logged once at startup if `plainListeners` finds any listeners. */
export const plainListenersMessage =
  "plain HTTP on a network address: anyone on that network can read and modify all data";

export interface PlainListener {
  /** The name of the flag, without leading dashes. */
  readonly flag: string;
  readonly url: string;
}

/** Client and peer listeners with plain HTTP that other machines can reach. */
export function plainListeners(
  settings: Pick<Settings, "listenClientUrls" | "listenClientHttpUrls" | "listenPeerUrls">,
): PlainListener[] {
  return (["listenClientUrls", "listenClientHttpUrls", "listenPeerUrls"] as const).flatMap((name) =>
    settings[name]
      .filter((url) => url.scheme === "http" && !isLoopback(url.host))
      .map(({ href }) => ({ flag: findRow(name).flag, url: href })),
  );
}

export function classifyListeners({
  listenClientUrls,
  listenClientHttpUrls,
  listenPeerUrls,
}: Settings): TlsReport["listeners"] {
  const urls = [...listenClientUrls, ...listenClientHttpUrls, ...listenPeerUrls].map(({ href }) => href);
  if (urls.every((url) => withTls(url) === url)) return "tls";
  return urls.every((url) => urls.includes(withTls(url))) ? "both" : "plain";
}
