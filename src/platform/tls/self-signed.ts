// Certificates that a member creates and signs itself (--auto-tls, --peer-auto-tls), in the files of upstream etcd:
//
//   <data directory>/fixtures/client/cert.pem, key.pem   and   fixtures/peer/...
import { generateKeyPairSync, type X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Logger, Timer } from "../base/index.ts";
import { makeDurableDirectory, StagedFile } from "../host/index.ts";
import { parseIdentity } from "../pem/index.ts";
import { issueCertificate, type SubjectParts } from "./issue-certificate.ts";

const dayMs = 24 * 3_600_000;
const subject: SubjectParts = [["O", "etcd"]];
/** Certificates are backdated because this machine's clock may be ahead of the clocks of others. */
const backdatedMs = 3_600_000;

interface SelfSignedOptions {
  readonly directory: string;
  /** The certificate's SANs: DNS names and IP addresses. */
  readonly hosts: readonly string[];
  readonly validityYears: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface SelfSignedFiles {
  readonly cert: string;
  readonly key: string;
}

/** Creates the files unless they exist and have a third of their lifetime left. */
export async function provideSelfSigned(options: SelfSignedOptions): Promise<SelfSignedFiles> {
  const files = filesIn(options.directory);
  const left = await certificateIn(files);
  if (left === undefined || isDue(left, options)) await makeSelfSigned(options, left);
  return files;
}

/** Checks once a day whether the certificate is due for renewal. */
export function renewSelfSigned(options: SelfSignedOptions): Timer {
  let timer: Timer;
  const scheduleCheck = (): void => {
    timer = options.clock.after(dayMs, () => {
      provideSelfSigned(options).catch((error: unknown) => {
        options.logger.error("cannot renew the self-signed certificate", {
          path: options.directory,
          error: String(error),
        });
      });
      scheduleCheck();
    });
  };
  scheduleCheck();
  return { cancel: () => timer.cancel() };
}

function filesIn(directory: string): SelfSignedFiles {
  return { cert: join(directory, "cert.pem"), key: join(directory, "key.pem") };
}

/** Returns undefined if there is no usable certificate. After a crash, for example, the key may not match it. */
async function certificateIn({ cert, key }: SelfSignedFiles): Promise<X509Certificate | undefined> {
  try {
    const [certBytes, keyBytes] = [await readFile(cert), await readFile(key)];
    const file = { setting: "--auto-tls", path: cert };
    return parseIdentity({ file, bytes: certBytes }, { file, bytes: keyBytes }).leaf;
  } catch {
    return undefined;
  }
}

/** A certificate is due for renewal after two thirds of its lifetime. */
function isDue({ validFromDate, validToDate }: X509Certificate, { clock, validityYears }: SelfSignedOptions): boolean {
  const lifetimeMs = Math.min(validToDate.getTime() - validFromDate.getTime(), validityYears * 365 * dayMs);
  return validToDate.getTime() - clock.wallMs() < lifetimeMs / 3;
}

/** The start never moves forward, so a certificate that is made while the clock is ahead is valid afterwards too. */
async function makeSelfSigned(options: SelfSignedOptions, old: X509Certificate | undefined): Promise<void> {
  const { directory, hosts, validityYears, clock, logger } = options;
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const nowMs = clock.wallMs();
  const to = new Date(nowMs + validityYears * 365 * dayMs);
  const certificate = await issueCertificate(
    {
      subject,
      hosts: [...new Set(hosts)],
      from: new Date(Math.min(nowMs - backdatedMs, old?.validFromDate.getTime() ?? nowMs)),
      to,
      usages: ["serverAuth", "clientAuth"],
      publicKey,
    },
    { subject, privateKey },
  );
  const { cert, key } = filesIn(directory);
  await makeDurableDirectory(directory, { mode: 0o700 });
  const pem = privateKey.export({ type: "sec1", format: "pem" }).toString();
  await (await StagedFile.write(key, pem, { mode: 0o600 })).putInPlace();
  await (await StagedFile.write(cert, certificate.toString(), { mode: 0o644 })).putInPlace();
  logger.warn("automatically generate certificates", {
    path: directory,
    "certificate-validity-bound-not-after": to.toISOString(),
  });
}
