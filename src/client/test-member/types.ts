export interface TestEtcdOptions {
  /** Further flags of `etcd`, such as `["--max-txn-ops=1000"]`. */
  readonly args?: readonly string[] | undefined;
  /** Enables authentication, with this password for the user `root`. */
  readonly rootPassword?: string | undefined;
  /** Serves with TLS and a certificate of its own. @default false */
  readonly tls?: boolean | undefined;
}

/** A dedicated member in a separate process, with temporary data. */
export interface TestEtcd extends AsyncDisposable {
  /** `http://127.0.0.1:41375`, or `https://` with TLS. */
  readonly endpoint: string;
  /** For `new Client()`: the endpoint, and what else it takes to reach it. */
  readonly clientOptions: {
    readonly endpoints: readonly string[];
    readonly tls?: { readonly caFile: string };
    readonly credentials?: { readonly user: string; readonly password: string };
  };
  /** The end of its log. */
  readonly log: string;
  /** Kills the process to simulate a crash. The data is kept for `restart`. */
  kill(): Promise<void>;
  /** Starts it again with its data, at the same endpoint. Kills it first if it runs. */
  restart(): Promise<void>;
  /** Stops the member and removes its data. It also stops when its parent process exits or is killed. */
  stop(): Promise<void>;
}
