import type { X509Certificate } from "node:crypto";
import { errorMessage } from "../base/index.ts";
import { pemBlocks } from "../pem/index.ts";
import { type Certificate, parseCertificate, readSubjectId } from "./certificate.ts";

/** The trusted certificates with one subject. */
interface Trusted {
  readonly usable: readonly Certificate[];
  /** The parse error, if a further certificate with this subject cannot be parsed. */
  readonly malformed: string | undefined;
}

const none: Trusted = { usable: [], malformed: undefined };

/** A set of trusted certificates. Each is parsed only when a chain first needs it, because a machine has about 150. */
export class TrustStore {
  /** Names the origin of the certificates in messages, for example `ca.pem (--trusted-ca-file)`. */
  readonly source: string;
  readonly #load: () => readonly Buffer[];
  #encoded: Map<string, Buffer[]> | undefined;
  readonly #parsed = new Map<string, Trusted>();

  static of(certificates: readonly X509Certificate[], source: string): TrustStore {
    return new TrustStore(() => certificates.map(({ raw }) => raw), source);
  }

  /** The CAs of this machine, or of SSL_CERT_FILE and SSL_CERT_DIR. */
  static system(): TrustStore {
    return new TrustStore(() => readNodeCas("system"), "this machine's trust store");
  }

  /** Trusts the machine's CAs and those bundled with Node, as a container may have none. Use it for public services. */
  static public(): TrustStore {
    return new TrustStore(() => [...readNodeCas("system"), ...readNodeCas("default")], "this machine's trust store");
  }

  private constructor(load: () => readonly Buffer[], source: string) {
    this.#load = load;
    this.source = source;
  }

  findBySubject(subjectId: string): Trusted {
    this.#encoded ??= indexBySubject(this.#load());
    const encoded = this.#encoded.get(subjectId);
    if (encoded === undefined) return none;
    const trusted = this.#parsed.get(subjectId) ?? parseAll(encoded);
    this.#parsed.set(subjectId, trusted);
    return trusted;
  }

  has({ subject, der }: Certificate): boolean {
    return this.findBySubject(subject.id).usable.some((other) => other.der.equals(der));
  }
}

function readNodeCas(kind: "system" | "default"): Buffer[] {
  const tls = process.getBuiltinModule("node:tls");
  const pems = tls.getCACertificates(kind);
  return pems.flatMap((pem) => pemBlocks(Buffer.from(pem))).map(({ der }) => der);
}

function indexBySubject(certificates: readonly Buffer[]): Map<string, Buffer[]> {
  const index = new Map<string, Buffer[]>();
  for (const der of certificates) {
    try {
      const id = readSubjectId(der);
      const known = index.get(id) ?? [];
      if (!known.some((other) => other.equals(der))) index.set(id, [...known, der]);
    } catch (error) {
      // OpenSSL also accepts certificates in BER. They are skipped, because no chain can lead to one.
      if (!(error instanceof SyntaxError)) throw error;
    }
  }
  return index;
}

function parseAll(encoded: readonly Buffer[]): Trusted {
  const { X509Certificate } = process.getBuiltinModule("node:crypto");
  const usable: Certificate[] = [];
  let malformed: string | undefined;
  for (const der of encoded) {
    try {
      usable.push(parseCertificate(new X509Certificate(der)));
    } catch (error) {
      malformed = errorMessage(error);
    }
  }
  return { usable, malformed };
}
