/** TLS settings. Files are in PEM format; changed files are reloaded for new connections. */
export interface TlsOptions {
  /** The CA certificates used to verify servers. @default the system's CAs */
  readonly caFile?: string | undefined;
  /** The client certificate, for servers that require one. */
  readonly certFile?: string | undefined;
  /** The private key of the client certificate. */
  readonly keyFile?: string | undefined;
  /** The contents of `caFile`, instead of the file. */
  readonly ca?: string | Uint8Array | undefined;
  /** The contents of `certFile`, instead of the file. */
  readonly cert?: string | Uint8Array | undefined;
  /** The contents of `keyFile`, instead of the file. */
  readonly key?: string | Uint8Array | undefined;
  /** The host name to verify server certificates against. @default the host of the endpoint */
  readonly serverName?: string | undefined;
  /** Skips verification of the server's certificate, which allows impersonation. For testing only. @default false */
  readonly insecureSkipVerify?: boolean | undefined;
}

export interface ClientOptions {
  /**
   * One or more members of the cluster: `http://host:2379`, `https://host:2379`, `host:2379` or
   * `unix:///run/etcd.sock`. The client uses the first endpoint that responds, and fails over when it makes no
   * progress.
   */
  readonly endpoints: string | readonly string[];
  /** For servers with TLS. Endpoints without a scheme use TLS if this is given, and `http://` is rejected. */
  readonly tls?: TlsOptions | undefined;
  /** For clusters with authentication. */
  readonly credentials?: { readonly user: string; readonly password: string } | undefined;
  /** A prefix that the client adds to all keys, locks and elections, and removes from results. @default none */
  readonly namespace?: string | Uint8Array | undefined;
  /**
   * Default timeout of each call in milliseconds, or Infinity for none.
   * @default 10000, but a write fails sooner if its member has stalled while another one works
   */
  readonly timeoutMs?: number | undefined;
}
