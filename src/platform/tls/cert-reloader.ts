import type { SecureContext } from "node:tls";
import { type Clock, errorMessage, type Logger, type MonotonicMs } from "../base/index.ts";
import { FileWatcher } from "../reload/index.ts";
import {
  type Credentials,
  clientContext,
  type FileDeps,
  readCredentials,
  type ServerContexts,
  serverContexts,
  type TlsFiles,
} from "./credentials.ts";
import { pollIntervalMs, replacementMaxMs } from "./limits.ts";
import type { ProtocolOptions } from "./protocol.ts";

interface CertReloaderOptions {
  /** Names the port in log messages. */
  readonly side: "client" | "peer";
  readonly files: TlsFiles;
  readonly protocol: ProtocolOptions;
  /** Clients must present a certificate. */
  readonly requiresClientCert: boolean;
  readonly pollIntervalMs?: number | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly readFile: (path: string) => Promise<Buffer>;
}

/**
 * Holds the credentials of one port, and reloads them when their files change. Files may be replaced one after another,
 * or be read while they are being written. The old credentials therefore stay in use until all new files can be parsed
 * and the keys match their certificates.
 */
export class CertReloader {
  readonly #options: CertReloaderOptions;
  readonly #fileDeps: FileDeps;
  readonly #listeners: ((credentials: Credentials) => void)[] = [];
  #credentials: Credentials;
  #server: ServerContexts | undefined;
  #client: SecureContext | undefined;
  readonly #watcher: FileWatcher;
  #failure: { readonly sinceMs: MonotonicMs; isLogged: boolean; error: string } | undefined;

  /** @throws {TlsFileError} If a file cannot be used. */
  static async open(options: CertReloaderOptions): Promise<CertReloader> {
    const polling = { clock: options.clock, pollIntervalMs: options.pollIntervalMs ?? pollIntervalMs };
    const watcher = await FileWatcher.open(listPaths(options.files), polling);
    const credentials = await readCredentials(options.files, createFileDeps(options));
    return new CertReloader(options, credentials, watcher);
  }

  private constructor(options: CertReloaderOptions, credentials: Credentials, watcher: FileWatcher) {
    this.#options = options;
    this.#fileDeps = createFileDeps(options);
    this.#credentials = credentials;
    this.#server = this.#serverContexts(credentials);
    this.#watcher = watcher;
    watcher.start({ onChange: () => this.#read(), onPoll: () => this.#logFailure(replacementMaxMs) });
  }

  get current(): Credentials {
    return this.#credentials;
  }

  get protocol(): ProtocolOptions {
    return this.#options.protocol;
  }

  /** The TLS contexts for accepted connections, or undefined if no certificate is configured. */
  get server(): ServerContexts | undefined {
    return this.#server;
  }

  /**
   * The TLS context for outgoing connections. It is created lazily, so that members without TLS do not load node:tls.
   */
  get client(): SecureContext {
    this.#client ??= clientContext(this.#credentials, this.#options.protocol);
    return this.#client;
  }

  /** Called whenever new contents come into use. */
  onChange(listener: (credentials: Credentials) => void): void {
    this.#listeners.push(listener);
  }

  /** Reads the files now, changed or not, and logs an error if they cannot be used. */
  async reload(): Promise<void> {
    await this.#watcher.markRead();
    await this.#read();
    this.#logFailure(0);
  }

  stop(): void {
    this.#watcher.stop();
  }

  async #read(): Promise<undefined> {
    const { side, files, clock, logger } = this.#options;
    try {
      const credentials = await readCredentials(files, this.#fileDeps);
      this.#server = this.#serverContexts(credentials);
      this.#client = undefined;
      this.#credentials = credentials;
    } catch (error) {
      const sinceMs = this.#failure?.sinceMs ?? clock.monotonicMs();
      this.#failure = { sinceMs, isLogged: false, error: errorMessage(error) };
      return;
    }
    this.#failure = undefined;
    const paths = [...new Set(listPaths(files))];
    if (paths.length > 0) logger.info("reloaded the TLS files", { side, files: paths });
    for (const listener of this.#listeners) listener(this.#credentials);
  }

  #logFailure(afterMs: number): void {
    const failure = this.#failure;
    if (failure === undefined || failure.isLogged) return;
    if (this.#options.clock.monotonicMs() - failure.sinceMs < afterMs) return;
    failure.isLogged = true;
    this.#options.logger.error("cannot use the new TLS files; the old ones stay in use", {
      side: this.#options.side,
      error: failure.error,
    });
  }

  #serverContexts(credentials: Credentials): ServerContexts | undefined {
    const { protocol, requiresClientCert } = this.#options;
    return serverContexts(credentials, protocol, requiresClientCert);
  }
}

function createFileDeps({ readFile, clock }: CertReloaderOptions): FileDeps {
  return { readFile, nextTurn: () => clock.yield() };
}

function listPaths(files: TlsFiles): string[] {
  return Object.values(files).map(({ path }) => path);
}
