// Issues certificates where they are missing, outdated or about to expire.

import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Ca, HolderRequest, Issued } from "./ca.ts";
import type { Distributor } from "./distributor.ts";

export interface Outcome {
  /** One line. */
  readonly text: string;
  readonly written: readonly string[];
}

interface IssueOptions {
  readonly ca: Ca;
  readonly distributor: Distributor;
  readonly now: Date;
  /** Replaces valid certificates, too. */
  readonly isForced?: boolean;
}

/** Keeps a certificate that is in place, has the right SANs and is not due for renewal. */
export async function ensureCertificate(request: HolderRequest, options: IssueOptions): Promise<Outcome> {
  const { ca, distributor, now, isForced = false } = options;
  const holder = ca.holders.find(({ name }) => name === request.name);
  const isKept =
    !isForced &&
    holder !== undefined &&
    holder.isPending !== true &&
    holder.hosts.join() === request.hosts.join() &&
    !isDue(holder, now) &&
    (await isInPlace(holder, distributor));
  await distributor.check(request);
  const made = isKept ? undefined : await ca.issue(request);
  const written = await distributor.write(request, made);
  if (made !== undefined) await ca.markWritten(request.name);
  const end = made === undefined ? holder!.to : new X509Certificate(made.certificate).validToDate;
  const action = made === undefined ? "Kept the" : "Issued a";
  const names = request.hosts.length === 0 ? "" : ` (${request.hosts.join(", ")})`;
  const day = new Date(end).toISOString().slice(0, 10);
  const text = `${action} certificate for ${request.name}, valid until ${day}${names}`;
  return { text, written };
}

/** A certificate is due for renewal after two thirds of its lifetime. */
export function isDue({ from, to }: Issued, now: Date): boolean {
  const [fromMs, toMs] = [new Date(from).getTime(), new Date(to).getTime()];
  return now.getTime() - fromMs > ((toMs - fromMs) * 2) / 3;
}

async function isInPlace(holder: Issued, distributor: Distributor): Promise<boolean> {
  for (const { cert, key } of distributor.filesOf(holder).pairs) {
    try {
      const certificate = new X509Certificate(await readFile(cert));
      if (certificate.serialNumber !== holder.serialNumber) return false;
      await readFile(key);
    } catch {
      return false;
    }
  }
  return true;
}
