import { readFileSync } from "node:fs";
import type { SecureContext } from "node:tls";
import {
  createTlsContext,
  KeyMismatchError,
  TlsFileError as PemError,
  parseIdentity,
  readCertificates,
  type TlsFile,
} from "../../platform/pem/index.ts";
import { readFingerprintSync } from "../../platform/reload/index.ts";
import { TrustStore } from "../../platform/x509/index.ts";
import { formatSystemError } from "./system-errors.ts";

/** Files in PEM form. */
export interface TlsOptions {
  /** Trusted CAs. @default those of the machine, or of SSL_CERT_FILE and SSL_CERT_DIR */
  readonly caFile?: string | undefined;
  /** This client's certificate; requires `keyFile`. */
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /** The contents, instead of each file. */
  readonly ca?: string | Uint8Array | undefined;
  readonly cert?: string | Uint8Array | undefined;
  readonly key?: string | Uint8Array | undefined;
  /** The name that server certificates must be valid for. @default the endpoint's */
  readonly serverName?: string | undefined;
  /** Accepts any server certificate. */
  readonly insecureSkipVerify?: boolean | undefined;
}

/** The contents of the files. */
export interface TlsMaterial {
  readonly secureContext: SecureContext;
  readonly serverName: string | undefined;
  /** The trusted CAs. If this is undefined, any server certificate is accepted. */
  readonly trust: TrustStore | undefined;
}

/** A file needed for TLS cannot be used. The message is that of Go's crypto/tls, if it has one. */
export class TlsFileError extends Error {
  override readonly name = "TlsFileError";
}

function read(
  options: TlsOptions,
  name: "ca" | "cert" | "key",
): { readonly file: TlsFile; readonly bytes: Buffer } | undefined {
  const setting = `${name}File` as const;
  const { [setting]: path, [name]: contents } = options;
  if (contents !== undefined) {
    if (path !== undefined) throw new TlsFileError(`Cannot use both tls.${name} and tls.${setting}; choose one`);
    return { file: { path: `tls.${name}`, setting: name }, bytes: Buffer.from(contents) };
  }
  if (path === undefined) return undefined;
  try {
    return { file: { path, setting }, bytes: readFileSync(path) };
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : "";
    const verb = code === "EISDIR" ? "read" : "open";
    throw new TlsFileError(`${verb} ${path}: ${formatSystemError(code) ?? code}`, { cause: error });
  }
}

/** @throws {TlsFileError} */
export function readTlsFiles(options: TlsOptions): TlsMaterial {
  const { insecureSkipVerify = false } = options;
  const [caFile, certFile, keyFile] = (["ca", "cert", "key"] as const).map((name) =>
    options[name] === undefined ? options[`${name}File`] : `tls.${name}`,
  );
  if ((certFile === undefined) !== (keyFile === undefined)) {
    const files = `key: ${keyFile ?? ""}, cert: ${certFile ?? ""}`;
    throw new TlsFileError(`KeyFile and CertFile must both be present[${files}]`);
  }
  const [ca, cert, key] = [read(options, "ca"), read(options, "cert"), read(options, "key")];
  try {
    const caBundle = ca && readCertificates(ca.file, ca.bytes);
    const secureContext = createTlsContext({ identity: cert && key && parseIdentity(cert, key), caBundle });
    const trust = caBundle ? TrustStore.of(caBundle, ca.file.path) : TrustStore.system();
    return { secureContext, serverName: options.serverName, trust: insecureSkipVerify ? undefined : trust };
  } catch (error) {
    throw contentError([caFile, certFile, keyFile], error as Error);
  }
}

/** The contents of the files, read again when the files change. */
export class TlsFiles {
  readonly #options: TlsOptions;
  #fingerprint: string;
  #material: TlsMaterial;

  /** @throws {TlsFileError} */
  constructor(options: TlsOptions) {
    this.#options = options;
    this.#fingerprint = fingerprintFiles(options);
    this.#material = readTlsFiles(options);
  }

  /** Files may be replaced one after another: the old contents stay in use until the new ones can be read and match. */
  get current(): TlsMaterial {
    const fingerprint = fingerprintFiles(this.#options);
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

function fingerprintFiles({ caFile, certFile, keyFile }: TlsOptions): string {
  const paths = [caFile, certFile, keyFile].filter((path) => path !== undefined);
  return paths.map(readFingerprintSync).join(" ");
}

/** The files were read, but their contents are invalid. */
function contentError(files: readonly (string | undefined)[], cause: Error): TlsFileError {
  if (cause instanceof KeyMismatchError) {
    return new TlsFileError("tls: private key does not match public key", { cause });
  }
  if (cause instanceof PemError) return new TlsFileError(`Cannot use ${cause.path}: ${cause.reason}`, { cause });
  const names = files.filter((name) => name !== undefined).join(", ");
  return new TlsFileError(`Cannot use ${names} for TLS: ${cause.message}`, { cause });
}
