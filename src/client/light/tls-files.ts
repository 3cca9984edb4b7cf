import { readFileSync, statSync } from "node:fs";
import type { SecureContext } from "node:tls";
import { systemText } from "./system-text.ts";

/** Files in PEM form. */
export interface TlsOptions {
  /** Trusted authorities. @default those of the machine, or of SSL_CERT_FILE and SSL_CERT_DIR */
  readonly caFile?: string | undefined;
  /** This client's certificate; requires `keyFile`. */
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /** The name that server certificates must be for. @default the endpoint's */
  readonly serverName?: string | undefined;
  /** Accepts any server certificate. */
  readonly insecureSkipVerify?: boolean | undefined;
}

/** The contents of the files. */
export interface TlsMaterial {
  readonly secureContext: SecureContext;
  readonly serverName: string | undefined;
  readonly isUnverified: boolean;
}

/** A file needed for TLS cannot be used. The message is that of Go's crypto/tls, if it has one. */
export class TlsFileError extends Error {
  override readonly name = "TlsFileError";
}

function readPem(file: string | undefined, label: RegExp): Buffer | undefined {
  if (file === undefined) return undefined;
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : "";
    const verb = code === "EISDIR" ? "read" : "open";
    throw new TlsFileError(`${verb} ${file}: ${systemText(code) ?? code}`, { cause: error });
  }
  if (!label.test(bytes.toString("latin1"))) {
    throw new TlsFileError(`Cannot use ${file}: it has no PEM block of the kind that is needed`);
  }
  return bytes;
}

const certificate = /-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----/;
const privateKey = /-----BEGIN (?:[A-Z]+ )?PRIVATE KEY-----/;

/** @throws {TlsFileError} */
export function readTlsFiles(options: TlsOptions): TlsMaterial {
  const { certFile, keyFile, caFile, insecureSkipVerify = false } = options;
  if ((certFile === undefined) !== (keyFile === undefined)) {
    const files = `key: ${keyFile ?? ""}, cert: ${certFile ?? ""}`;
    throw new TlsFileError(`KeyFile and CertFile must both be present[${files}]`);
  }
  const ca = readPem(caFile, certificate);
  const cert = readPem(certFile, certificate);
  const key = readPem(keyFile, privateKey);
  // TLS takes milliseconds to load, and the machine's authorities tens of them, which plain connections save.
  const { createSecureContext, getCACertificates } = process.getBuiltinModule("node:tls");
  // Node 20 cannot read the machine's authorities, and takes its own.
  const trusted = ca ?? (insecureSkipVerify ? undefined : getCACertificates?.("system"));
  let secureContext: SecureContext;
  try {
    secureContext = createSecureContext({ ca: trusted, cert, key });
  } catch (error) {
    throw contentError([caFile, certFile, keyFile], error as Error);
  }
  return { secureContext, serverName: options.serverName, isUnverified: insecureSkipVerify };
}

/** The contents of the files, read again when the files change. */
export class TlsFiles {
  readonly #options: TlsOptions;
  #fingerprint: string;
  #material: TlsMaterial;

  /** @throws {TlsFileError} */
  constructor(options: TlsOptions) {
    this.#options = options;
    this.#fingerprint = fingerprintOf(options);
    this.#material = readTlsFiles(options);
  }

  /** Files may be replaced one after another: the old contents stay in use until the new ones can be read and match. */
  get current(): TlsMaterial {
    const fingerprint = fingerprintOf(this.#options);
    if (fingerprint === this.#fingerprint) return this.#material;
    try {
      this.#material = readTlsFiles(this.#options);
      this.#fingerprint = fingerprint;
    } catch (error) {
      if (!(error instanceof TlsFileError)) throw error;
    }
    return this.#material;
  }
}

/** Changes with the files behind the paths, also through links. */
function fingerprintOf({ caFile, certFile, keyFile }: TlsOptions): string {
  const parts = [caFile, certFile, keyFile].map((file) => {
    const found = file === undefined ? undefined : statSync(file, { bigint: true, throwIfNoEntry: false });
    return found === undefined ? "" : [found.dev, found.ino, found.size, found.mtimeNs].join(":");
  });
  return parts.join(" ");
}

/** The files were read, but their contents are invalid. */
function contentError(files: readonly (string | undefined)[], cause: Error): TlsFileError {
  if ("code" in cause && cause.code === "ERR_OSSL_X509_KEY_VALUES_MISMATCH") {
    return new TlsFileError("tls: private key does not match public key", { cause });
  }
  const names = files.filter((name) => name !== undefined).join(", ");
  return new TlsFileError(`Cannot use ${names} for TLS: ${cause.message}`, { cause });
}
