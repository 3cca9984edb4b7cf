// Finds the chains from a certificate to a trusted one. Unlike OpenSSL, it tries every issuer with the right name, and
// uses key identifiers only to order them.
import { isDeepStrictEqual } from "node:util";
import { findSigningKeyProblem, isSignedBy } from "./algorithms.ts";
import { type Certificate, formatSubject } from "./certificate.ts";
import { CertificateError, type CertificateProblem } from "./certificate-error.ts";
import { issuerChecksMax } from "./limits.ts";
import type { TrustStore } from "./trust-store.ts";

/** A chain runs from the leaf to a trusted certificate, which may be the leaf itself. */
export type Chain = readonly Certificate[];

export class ChainSearch {
  readonly #presented: readonly Certificate[];
  readonly #trust: TrustStore;
  readonly #nowMs: number;
  #issuerChecks = 0;
  /** The most specific reason so far why a path did not reach a trusted certificate. */
  #failure: CertificateError | undefined;

  /** @param presented - The leaf, then any other certificates that the remote side sent. */
  constructor(
    presented: readonly Certificate[],
    { trust, nowMs }: { readonly trust: TrustStore; readonly nowMs: number },
  ) {
    this.#presented = presented;
    this.#trust = trust;
    this.#nowMs = nowMs;
  }

  /**
   * Returns the chains from the leaf to a trusted certificate.
   * @throws {CertificateError} if there is none
   */
  findChains(): Chain[] {
    const leaf = this.#presented[0]!;
    const error = this.#checkAlone(leaf);
    if (error !== undefined) throw error;
    const chains = this.#trust.has(leaf) ? [[leaf]] : this.#extend([leaf]);
    if (chains.length > 0) return chains;
    if (this.#issuerChecks <= issuerChecksMax) throw this.#failure;
    throw this.reject("too-many-issuers", leaf, `has more than ${issuerChecksMax} possible issuers`);
  }

  /** An error whose message is a sentence about `certificate`. */
  reject(problem: CertificateProblem, certificate: Certificate, predicate: string): CertificateError {
    return new CertificateError(problem, `${this.#describe(certificate)} ${predicate}`);
  }

  #describe(certificate: Certificate): string {
    const subject = formatSubject(certificate.x509.subject);
    if (certificate === this.#presented[0]) return `the remote certificate (${subject})`;
    const isPresented = this.#presented.includes(certificate);
    return `the CA (${subject}) ${isPresented ? "that the remote side sent" : `in ${this.#trust.source}`}`;
  }

  #extend(path: Chain): Chain[] {
    const child = path.at(-1)!;
    const trusted = this.#trust.findBySubject(child.issuer.id).usable;
    const sent = this.#presented.filter(
      ({ subject, der }, at, all) =>
        at > 0 && subject.id === child.issuer.id && !all.slice(1, at).some((other) => other.der.equals(der)),
    );
    const chains: Chain[] = [];
    for (const issuer of [...sortByKeyId(trusted, child), ...sortByKeyId(sent, child)]) {
      if (++this.#issuerChecks > issuerChecksMax) return chains;
      if (path.some((other) => isSameEntity(other, issuer)) || !isSignedBy(child, issuer)) continue;
      const isTrusted = trusted.includes(issuer);
      const error = this.#checkIssuer(issuer, { below: path.length - 1, isTrusted });
      if (error !== undefined) this.#fail(error);
      else chains.push(...(isTrusted ? [[...path, issuer]] : this.#extend([...path, issuer])));
    }
    if (this.#failure === undefined && chains.length === 0) this.#fail(this.#explainNoIssuer(child));
    return chains;
  }

  #fail(error: CertificateError): void {
    if (this.#failure === undefined || this.#failure.problem === "unknown-ca") this.#failure = error;
  }

  #explainNoIssuer(child: Certificate): CertificateError {
    const { usable, malformed } = this.#trust.findBySubject(child.issuer.id);
    const { source } = this.#trust;
    const issuer = formatSubject(child.x509.issuer);
    const algorithm = child.signatureAlgorithm;
    const isIssuerKnown = usable.length > 0 || this.#presented.some((other) => isOtherIssuer(other, child));
    if (isIssuerKnown && algorithm.kind !== "supported") {
      return this.reject("algorithm", child, `is signed with an ${algorithm.kind} algorithm: ${algorithm.name}`);
    }
    if (malformed !== undefined) {
      return new CertificateError("malformed", `the CA (${issuer}) in ${source} is malformed: ${malformed}`);
    }
    const leaf = this.#presented[0]!;
    const predicate =
      usable.length > 0
        ? `was not signed by the CA ${issuer} in ${source}, but by another CA of that name`
        : `was signed by ${issuer}, which is not among the CAs in ${source}`;
    return this.reject("unknown-ca", leaf, predicate);
  }

  /** @param below - The number of intermediate CAs between this one and the leaf. */
  #checkIssuer(
    issuer: Certificate,
    { below, isTrusted }: { readonly below: number; readonly isTrusted: boolean },
  ): CertificateError | undefined {
    const { basicConstraints, version, lacksCertSign, key } = issuer;
    // Certificates before version 3 have no extensions: they can only be roots.
    if (!(basicConstraints?.isCa ?? (isTrusted && version < 3))) {
      return this.reject("not-a-ca", issuer, "lacks CA:TRUE in its basic constraints");
    }
    if (lacksCertSign) return this.reject("not-a-ca", issuer, "lacks keyCertSign in its key usage");
    const keyProblem = findSigningKeyProblem(key);
    if (keyProblem !== undefined) return this.reject("unsupported-key", issuer, keyProblem);
    if (basicConstraints !== undefined && below > basicConstraints.pathLengthMax) {
      const predicate = `allows ${basicConstraints.pathLengthMax} intermediate CAs below it, and the chain has ${below}`;
      return this.reject("path-length", issuer, predicate);
    }
    return this.#checkAlone(issuer);
  }

  #checkAlone(certificate: Certificate): CertificateError | undefined {
    const { unhandledCritical, notBefore, notAfter } = certificate;
    if (unhandledCritical !== undefined) {
      const predicate = `has a critical extension that is not supported: ${unhandledCritical}`;
      return this.reject("unhandled-extension", certificate, predicate);
    }
    const isEarly = this.#nowMs < notBefore.getTime();
    if (!isEarly && this.#nowMs <= notAfter.getTime()) return undefined;
    const limit = isEarly ? `is valid only from ${notBefore.toISOString()}` : `expired on ${notAfter.toISOString()}`;
    // The message includes the system time, because a wrong clock makes valid certificates fail.
    return this.reject("validity", certificate, `${limit}; the system time is ${new Date(this.#nowMs).toISOString()}`);
  }
}

function isOtherIssuer(candidate: Certificate, child: Certificate): boolean {
  return candidate.subject.id === child.issuer.id && !isSameEntity(candidate, child);
}

/** Orders issuers by how their key identifier compares with the child's: equal, missing on one side, and different. */
function sortByKeyId(issuers: readonly Certificate[], { authorityKeyId = "" }: Certificate): Certificate[] {
  const rank = ({ subjectKeyId = "" }: Certificate) =>
    subjectKeyId === authorityKeyId ? 0 : subjectKeyId === "" || authorityKeyId === "" ? 1 : 2;
  return issuers.toSorted((a, b) => rank(a) - rank(b));
}

/** An entity may occur only once in a chain, because cross-signed CAs would otherwise form a loop. */
function isSameEntity(a: Certificate, b: Certificate): boolean {
  return a.subject.id === b.subject.id && a.publicKeyInfo.equals(b.publicKeyInfo) && isDeepStrictEqual(a.sans, b.sans);
}
