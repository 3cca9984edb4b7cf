import { constants, type X509Certificate } from "node:crypto";
import type { SecureContext } from "node:tls";
import { errorMessage } from "../base/index.ts";
import {
  createTlsContext,
  type Identity,
  parseIdentity,
  readCertificates,
  type TlsFile,
  TlsFileError,
} from "../pem/index.ts";
import { TrustStore } from "../x509/index.ts";
import { fileBytesMax } from "./limits.ts";
import type { ProtocolOptions } from "./protocol.ts";
import { type RevocationList, readRevocationList } from "./revocation-list.ts";

/** The files of one port: this member's identity there, and the trusted CAs. */
export interface TlsFiles {
  readonly cert?: TlsFile;
  readonly key?: TlsFile;
  /** The identity for outgoing connections; by default `cert` and `key`. */
  readonly clientCert?: TlsFile;
  readonly clientKey?: TlsFile;
  /** Trusted CAs; by default those of the system. */
  readonly caBundle?: TlsFile;
  readonly revoked?: TlsFile;
}

/** The contents of the files at one moment. */
export interface Credentials {
  readonly identity: Identity | undefined;
  readonly clientIdentity: Identity | undefined;
  readonly caBundle: readonly X509Certificate[] | undefined;
  /** `caBundle`, or the CAs of this machine. */
  readonly trust: TrustStore;
  readonly revoked: RevocationList | undefined;
}

export interface FileDeps {
  /** Rejects with the system's error. */
  readonly readFile: (path: string) => Promise<Buffer>;
  /** Yields to the event loop. */
  readonly nextTurn: () => Promise<void>;
}

/** @throws {TlsFileError} If a file cannot be read or used, or two files do not match. */
export async function readCredentials(files: TlsFiles, deps: FileDeps): Promise<Credentials> {
  const { cert, key, clientCert, clientKey, caBundle, revoked } = files;
  const identity = await readIdentity(cert, key, deps);
  const clientIdentity = (await readIdentity(clientCert, clientKey, deps)) ?? identity;
  const cas = caBundle && readCertificates(caBundle, await read(caBundle, deps));
  return {
    identity,
    clientIdentity,
    caBundle: cas,
    trust: cas ? TrustStore.of(cas, `${caBundle.path} (${caBundle.setting})`) : TrustStore.system(),
    revoked: revoked && (await readRevocationList(revoked, await read(revoked, deps), deps.nextTurn)),
  };
}

async function readIdentity(
  cert: TlsFile | undefined,
  key: TlsFile | undefined,
  deps: FileDeps,
): Promise<Identity | undefined> {
  if (cert === undefined || key === undefined) return undefined;
  return parseIdentity({ file: cert, bytes: await read(cert, deps) }, { file: key, bytes: await read(key, deps) });
}

async function read(file: TlsFile, { readFile }: FileDeps): Promise<Buffer> {
  let bytes: Buffer;
  try {
    bytes = await readFile(file.path);
  } catch (cause) {
    throw new TlsFileError(file, describeReadError(cause), { cause });
  }
  if (bytes.length <= fileBytesMax) return bytes;
  throw new TlsFileError(file, `the file has ${bytes.length} bytes; expected at most ${fileBytesMax}`);
}

function describeReadError(cause: unknown): string {
  const code = cause instanceof Error && "code" in cause ? cause.code : undefined;
  if (code === "ENOENT") return "no such file";
  if (code === "EACCES") return "permission denied for the member's user";
  if (code === "EISDIR") return "it is a directory";
  return errorMessage(cause);
}

/** The TLS contexts for accepted connections. */
export interface ServerContexts {
  /**
   * This context has the server's certificate but no CAs. If it had CAs, OpenSSL would search them in every handshake
   * for issuers to send and verify their signatures, and clients would verify them again.
   */
  readonly own: SecureContext;
  /**
   * This context, for `setKeyCert`, also has the CAs, whose names tell clients which certificate to send. It is
   * undefined unless client certificates are required and a CA file is configured.
   */
  readonly trusting: SecureContext | undefined;
}

/**
 * @throws {Error} from OpenSSL, for example if a key is too weak
 * @param requiresClientCert - Clients must present a certificate, signed by a trusted CA.
 */
export function serverContexts(
  { identity, caBundle }: Pick<Credentials, "identity" | "caBundle">,
  protocol: ProtocolOptions,
  requiresClientCert: boolean,
): ServerContexts | undefined {
  if (identity === undefined) return undefined;
  // Session tickets are disabled. A resumed session is not verified again, although its certificate may have expired,
  // and issuing tickets takes a tenth of a handshake's time.
  const options = { ...protocol, identity, caBundle, secureOptions: constants.SSL_OP_NO_TICKET };
  return {
    own: createTlsContext(options),
    trusting: requiresClientCert && caBundle ? createTlsContext({ ...options, ca: caBundle.map(String) }) : undefined,
  };
}

/**
 * Creates the TLS context for outgoing connections.
 * @throws {Error} from OpenSSL
 */
export function clientContext({ clientIdentity, caBundle }: Credentials, protocol: ProtocolOptions): SecureContext {
  return createTlsContext({ ...protocol, identity: clientIdentity, caBundle });
}
