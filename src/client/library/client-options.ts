/** Files in PEM form. They are read again for new connections when they have changed. */
export interface TlsOptions {
  /** Authorities that servers' certificates must be from. @default those of the machine */
  readonly caFile?: string | undefined;
  /** The client's certificate, where servers ask for one. */
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /** The name that servers' certificates must be for. @default that of the endpoint */
  readonly serverName?: string | undefined;
  /** Skips verification of the server's certificate, which allows impersonation. For testing only. @default false */
  readonly insecureSkipVerify?: boolean | undefined;
}

export interface ClientOptions {
  /**
   * One or more members of the cluster: `http://host:2379`, `https://host:2379`, `host:2379` or
   * `unix:///run/etcd.sock`. The first that answers is used, until it no longer does.
   */
  readonly endpoints: string | readonly string[];
  /** For servers with TLS. Endpoints without a scheme use TLS if this is given. */
  readonly tls?: TlsOptions | undefined;
  /** For clusters with authentication. */
  readonly credentials?: { readonly user: string; readonly password: string } | undefined;
  /** Time limit of each call in milliseconds, unless it has its own; Infinity: none. @default 10000 */
  readonly timeoutMs?: number | undefined;
}
