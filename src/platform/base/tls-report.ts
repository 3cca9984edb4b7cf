// What a member reports about its move to TLS, for `etcdctl cluster enable-tls`.

/** On the peer port. It returns a `TlsReport` as JSON. */
export const tlsReportPath = "/appliance/tls";

export interface TlsReport {
  /** What the client and peer ports serve. It is "plain" if any of them lacks TLS. */
  readonly listeners: "plain" | "both" | "tls";
  /** The errors of new TLS connections to the other members' peer ports. They are tried only with "both". */
  readonly failures: readonly string[];
  /** Those who have connected to a client port without TLS since the member started, also only with "both". */
  readonly plainClients: readonly PlainClient[];
}

export interface PlainClient {
  readonly address: string;
  /** Open connections. */
  readonly connections: number;
  /** The time since the last connection was opened or closed. */
  readonly agoMs: number;
}

/** The same address and port with TLS. Other schemes than `http` stay. */
export function withTls(url: string): string {
  return url.replace(/^http:/, "https:");
}
