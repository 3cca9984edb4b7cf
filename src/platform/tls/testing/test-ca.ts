// Certificates for one test, created when it runs. Their keys are elliptic curve keys, which take no time to create.
import { generateKeyPairSync, type KeyObject, type X509Certificate } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { type CertificateIssuer, type CertificateRequest, issueCertificate } from "../issue-certificate.ts";

export interface IssuedFiles {
  readonly cert: string;
  readonly key: string;
  readonly certificate: X509Certificate;
  readonly privateKey: KeyObject;
}

const hourMs = 3_600_000;

export class TestCa {
  readonly directory: string;
  readonly caFile: string;
  readonly certificate: X509Certificate;
  readonly issuer: CertificateIssuer;

  /** In its own directory, which is removed after the test. */
  static async create(t: TestContext, name = "test CA"): Promise<TestCa> {
    const directory = await mkdtemp(join(tmpdir(), "tls-"));
    t.after(() => rm(directory, { recursive: true, force: true }));
    return TestCa.createIn(directory, name);
  }

  static async createIn(directory: string, name: string): Promise<TestCa> {
    const { publicKey, privateKey } = newKeys();
    const issuer: CertificateIssuer = { subject: [["CN", name]], privateKey };
    const request = { ...aroundNow(), subject: issuer.subject, publicKey, isCa: true };
    const ca = new TestCa(directory, issuer, await issueCertificate(request, issuer));
    await writeFile(ca.caFile, ca.certificate.toString());
    return ca;
  }

  private constructor(directory: string, issuer: CertificateIssuer, certificate: X509Certificate) {
    this.directory = directory;
    this.issuer = issuer;
    this.certificate = certificate;
    this.caFile = join(directory, `${issuer.subject[0]![1].replaceAll(" ", "-")}.pem`);
  }

  /** By default for localhost, as server and client; in `<name>.crt` and `<name>.key`. */
  async issue(name: string, request: Partial<CertificateRequest> = {}): Promise<IssuedFiles> {
    const { publicKey, privateKey } = newKeys();
    const certificate = await issueCertificate(
      {
        ...aroundNow(),
        subject: [["CN", name]],
        hosts: ["localhost", "127.0.0.1"],
        usages: ["serverAuth", "clientAuth"],
        publicKey,
        ...request,
      },
      this.issuer,
    );
    const files = { cert: join(this.directory, `${name}.crt`), key: join(this.directory, `${name}.key`) };
    await writeFile(files.cert, certificate.toString());
    await writeFile(files.key, privateKey.export({ type: "sec1", format: "pem" }), { mode: 0o600 });
    return { ...files, certificate, privateKey };
  }
}

export function aroundNow(): { readonly from: Date; readonly to: Date } {
  return { from: new Date(Date.now() - hourMs), to: new Date(Date.now() + hourMs) };
}

export function newKeys(): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}
