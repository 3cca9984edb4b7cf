import type { SecureContext } from "node:tls";
import type { Clock, Logger, MonotonicMs, Timer } from "../base/index.ts";
import {
  type Credentials,
  clientContext,
  type FileReading,
  readCredentials,
  type ServerContexts,
  serverContexts,
  type TlsFiles,
} from "./credentials.ts";
import { fileLookMs, replacementMaxMs } from "./limits.ts";
import type { ProtocolOptions } from "./protocol.ts";

interface KeeperOptions {
  /** For the log. */
  readonly side: "client" | "peer";
  readonly files: TlsFiles;
  readonly protocol: ProtocolOptions;
  /** Clients must present a certificate. */
  readonly asksForCertificate: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly readFile: (path: string) => Promise<Buffer>;
  /** Changes with the file behind the path, also through links. Rejects if there is none. */
  readonly fingerprintOf: (path: string) => Promise<string>;
}

/**
 * The contents of the files, read again when they change. Files may be replaced one after another, or read while they
 * are written: the old contents stay in use until the new ones can be read and match.
 */
export class CertReloader {
  readonly #options: KeeperOptions;
  readonly #reading: FileReading;
  readonly #listeners: ((credentials: Credentials) => void)[] = [];
  #credentials: Credentials;
  #server: ServerContexts | undefined;
  #client: SecureContext | undefined;
  /** Fingerprints of the files when they were last read, and when they were last checked. */
  #read: string;
  #seen: string;
  #failure: { readonly sinceMs: MonotonicMs; isTold: boolean; error: string } | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  /** @throws {TlsFileError} If a file cannot be used. */
  static async open(options: KeeperOptions): Promise<CertReloader> {
    const fingerprint = await fingerprintsOf(options);
    const credentials = await readCredentials(options.files, readingOf(options));
    return new CertReloader(options, credentials, fingerprint);
  }

  private constructor(options: KeeperOptions, credentials: Credentials, fingerprint: string) {
    this.#options = options;
    this.#reading = readingOf(options);
    this.#credentials = credentials;
    this.#server = this.#serverContexts(credentials);
    this.#read = fingerprint;
    this.#seen = fingerprint;
    this.#lookLater();
  }

  get current(): Credentials {
    return this.#credentials;
  }

  /** For accepted connections; undefined without a certificate. */
  get server(): ServerContexts | undefined {
    return this.#server;
  }

  /** For outgoing connections. Created when first needed, as loading the system's authorities takes time. */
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
    await this.#readAgain(await fingerprintsOf(this.#options));
    this.#tellFailure(0);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #lookLater(): void {
    if (this.#isStopped) return;
    this.#timer = this.#options.clock.after(fileLookMs, () => {
      void this.#look().finally(() => this.#lookLater());
    });
  }

  async #look(): Promise<void> {
    const found = await fingerprintsOf(this.#options);
    const isSettled = found === this.#seen;
    this.#seen = found;
    if (isSettled && found !== this.#read) await this.#readAgain(found);
    this.#tellFailure(replacementMaxMs);
  }

  async #readAgain(fingerprint: string): Promise<void> {
    const { side, files, clock, logger } = this.#options;
    // A change during the read is found at the next check.
    this.#read = fingerprint;
    try {
      const credentials = await readCredentials(files, this.#reading);
      this.#server = this.#serverContexts(credentials);
      this.#client = undefined;
      this.#credentials = credentials;
    } catch (error) {
      const sinceMs = this.#failure?.sinceMs ?? clock.monotonicMs();
      this.#failure = { sinceMs, isTold: false, error: (error as Error).message };
      return;
    }
    this.#failure = undefined;
    logger.info("read the TLS files again", { side, files: pathsOf(files) });
    for (const listener of this.#listeners) listener(this.#credentials);
  }

  #tellFailure(afterMs: number): void {
    const failure = this.#failure;
    if (failure === undefined || failure.isTold) return;
    if (this.#options.clock.monotonicMs() - failure.sinceMs < afterMs) return;
    failure.isTold = true;
    this.#options.logger.error("cannot use the new TLS files; the old ones stay in use", {
      side: this.#options.side,
      error: failure.error,
    });
  }

  #serverContexts(credentials: Credentials): ServerContexts | undefined {
    const { protocol, asksForCertificate } = this.#options;
    return serverContexts(credentials, protocol, asksForCertificate);
  }
}

function readingOf({ readFile, clock }: KeeperOptions): FileReading {
  return { readFile, nextTurn: () => clock.yield() };
}

function pathsOf(files: TlsFiles): string[] {
  return Object.values(files).map(({ path }) => path);
}

async function fingerprintsOf({ files, fingerprintOf }: KeeperOptions): Promise<string> {
  const all = pathsOf(files).map((path) => fingerprintOf(path).catch(() => "missing"));
  return (await Promise.all(all)).join(" ");
}
