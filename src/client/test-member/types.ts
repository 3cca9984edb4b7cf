export interface TestEtcdOptions {
  /** Additional `etcd` flags, such as `["--max-txn-ops=1000"]`. */
  readonly args?: readonly string[] | undefined;
  /** Enables authentication, with this password for the user `root`. */
  readonly rootPassword?: string | undefined;
  /** Serves clients over TLS, with a self-signed certificate. @default false */
  readonly tls?: boolean | undefined;
}

/** A dedicated member in a separate process, with temporary data. */
export interface TestEtcd extends AsyncDisposable {
  /** `http://127.0.0.1:41375`, or `https://` with TLS. */
  readonly endpoint: string;
  /** Options for `new Client()`: the endpoint, plus TLS settings and credentials if needed. */
  readonly clientOptions: {
    readonly endpoints: readonly string[];
    readonly tls?: { readonly caFile: string };
    readonly credentials?: { readonly user: string; readonly password: string };
  };
  /** The tail of the member's log. */
  readonly log: string;
  /** Kills the process to simulate a crash. The data is kept for `restart`. */
  kill(): Promise<void>;
  /** Restarts the member with the same data and endpoint. Kills it first if it is running. */
  restart(): Promise<void>;
  /** Stops the member and removes its data. It also stops when its parent process exits or is killed. */
  stop(): Promise<void>;
}
