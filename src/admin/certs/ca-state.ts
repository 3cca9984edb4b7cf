// The content of authority.json, and how two copies of it are merged. Members share the CA by sending each other their
// copies (decision 0034), so merges must converge in any order, and never undo a revocation.
//
// During a rotation there are two CAs. First the new one is `next`: trusted, but it does not sign yet.
// Then it is `signing`, and the old one is `former`: trusted until none of its certificates is in use.

import { createHash, createPrivateKey, X509Certificate } from "node:crypto";
import type { IdentityKind } from "./identity-files.ts";

/** Certificate and key, as PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

export type HolderKind = "member" | "proxy" | "client";

export interface Issued {
  /** The name of the member, proxy or client. Admin and backup identities have the name of their machine's member. */
  readonly name: string;
  readonly kind: HolderKind | IdentityKind;
  readonly hosts: readonly string[];
  readonly serialNumber: string;
  /** Serial number of the CA's certificate. */
  readonly issuer: string;
  readonly from: string;
  readonly to: string;
  readonly revokedAt?: string;
  /** Set until the certificate and its key have been written to the holder's files. */
  readonly isPending?: boolean;
  /** Orders the records: it exceeds every sequence that the issuing copy of the CA knew. Older files lack it. */
  readonly sequence?: number;
  /** See machine-id.ts. Only a shared CA sets it. */
  readonly machineId?: string;
  /** For a client of a shared CA, the ID of the machine that has written its key. Releases up to 1.4 omit it. */
  readonly issuedOn?: string;
  /** Whether a client's certificate renews the one that `findInitMachine` describes. Releases up to 1.4 omit it. */
  readonly isFromInit?: boolean;
  /** The last rotation step that the holder confirmed with this certificate. Only self-renewing holders confirm. */
  readonly confirmedStep?: number;
}

export interface CaState {
  readonly signing: KeyPair;
  readonly next?: KeyPair;
  readonly former?: string;
  /** The certificates of retired CAs. They are kept to recognize files that they signed, which may be replaced. */
  readonly past: readonly string[];
  /** The number of rotation steps so far. @default 0 */
  readonly step?: number;
  /** The issued certificates, newest first. */
  readonly issued: readonly Issued[];
  /** Records that have left `issued`: see `sortByExpiry`. */
  readonly expired?: readonly Issued[];
  /** The time of revocation by machine ID. It also applies to certificates that become known later. */
  readonly revokedMachines?: Readonly<Record<string, string>>;
  /** The CRL. It is not merged: each copy of the state generates its own. */
  readonly list: {
    readonly number: number;
    /** The DER encoding of the CRL, in base64. */
    readonly der: string;
    /** The number of machines that the CRL revokes. Release 1.0 omits it, which counts as 0. */
    readonly machines?: number;
  };
}

/** @throws {Error} unless the text is a CA whose signing key matches its certificate */
export function parseCaState(text: string): CaState {
  const state = JSON.parse(text) as CaState;
  const { certificate, key } = state.signing;
  if (!new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))) {
    throw new Error("the key does not match the certificate");
  }
  if (!Array.isArray(state.issued) || !Array.isArray(state.past)) throw new Error("the certificates are missing");
  return state;
}

/** Returns the ID by which a certificate is revoked: its machine ID, or its name if it has no machine ID. */
export function findOwnerId({ machineId, name }: Issued): string {
  return machineId ?? name;
}

/** The CAs that members and clients have to trust, as PEM; the signing one first. */
export function formatTrusted({ signing, next, former = "" }: CaState): string {
  return signing.certificate + (next?.certificate ?? "") + former;
}

/** All records, whether or not they have expired. */
export function listRecords({ issued, expired = [] }: CaState): Issued[] {
  return [...issued, ...expired];
}

function newestFirst(a: Issued, b: Issued): number {
  return (b.sequence ?? 0) - (a.sequence ?? 0);
}

/**
 * Moves each record to `issued` or `expired`. The clock may be ahead, so an expired record can return, and it is
 * dropped only once its CA is retired or `pastMs` is beyond its end. A certificate without a machine ID can be revoked
 * only through its record, so that stays as long as its CA is trusted.
 */
export function sortByExpiry(
  state: CaState,
  { nowMs, pastMs }: { readonly nowMs: number; readonly pastMs: number },
): CaState {
  const { expired: _, ...rest } = state;
  const all = listRecords(state).sort(newestFirst);
  const { issued = [], ended = [] } = Object.groupBy(all, ({ to }) => (Date.parse(to) > nowMs ? "issued" : "ended"));
  const retired = new Set(ended.length === 0 ? [] : state.past.map((pem) => new X509Certificate(pem).serialNumber));
  const expired = ended.filter(
    ({ issuer, to, machineId }) => !retired.has(issuer) && (Date.parse(to) > pastMs || machineId === undefined),
  );
  return applyRevocations({ ...rest, issued, ...(expired.length > 0 && { expired }) });
}

/** The result has all records in `issued`, and the CRL of `own`, which may be outdated. */
export function mergeCaStates(own: CaState, other: CaState): CaState {
  const records = new Map<string, Issued>();
  for (const one of [...listRecords(own), ...listRecords(other)]) {
    const known = records.get(one.serialNumber);
    records.set(one.serialNumber, known === undefined ? one : mergeRecords(known, one));
  }
  const revokedMachines = { ...own.revokedMachines };
  for (const [id, at] of Object.entries(other.revokedMachines ?? {}))
    revokedMachines[id] = earlier(revokedMachines[id], at)!;
  const issued = [...records.values()].sort(newestFirst);
  const { expired: _, ...rotation } = mergeRotations(own, other);
  return applyRevocations({ ...rotation, issued, revokedMachines, list: own.list });
}

/**
 * Keeps the rotation that is further advanced. If two machines began a rotation concurrently, all copies choose the
 * same winner. That choice counts as a further step, because some proxies may have confirmed the losing rotation, whose
 * CA is retired.
 */
function mergeRotations(a: CaState, b: CaState): CaState {
  const [stepA, stepB, trustedA, trustedB] = [a.step ?? 0, b.step ?? 0, formatTrusted(a), formatTrusted(b)];
  const [ahead, behind] = stepA > stepB || (stepA === stepB && trustedA >= trustedB) ? [a, b] : [b, a];
  const trusted = formatTrusted(ahead);
  const all = [...ahead.past, ...behind.past, behind.signing.certificate, behind.next?.certificate, behind.former];
  const past = [...new Set(all)].filter((pem): pem is string => pem !== undefined && !trusted.includes(pem)).sort();
  return { ...ahead, past, step: Math.max(stepA, stepB) + (stepA === stepB && trustedA !== trustedB ? 1 : 0) };
}

function mergeRecords(a: Issued, b: Issued): Issued {
  const { isPending: _, ...common } = { ...b, ...a };
  const revokedAt = earlier(a.revokedAt, b.revokedAt);
  const confirmedStep = Math.max(a.confirmedStep ?? -1, b.confirmedStep ?? -1);
  return {
    ...common,
    sequence: Math.min(a.sequence ?? 0, b.sequence ?? 0),
    ...(a.isPending === true && b.isPending === true && { isPending: true }),
    ...(revokedAt !== undefined && { revokedAt }),
    ...(confirmedStep >= 0 && { confirmedStep }),
  };
}

function earlier(a: string | undefined, b: string | undefined): string | undefined {
  return a === undefined || (b !== undefined && b < a) ? b : a;
}

/** Marks all certificates of revoked machines as revoked. */
function applyRevocations(state: CaState): CaState {
  const issued = state.issued.map((one) => {
    const revokedAt = earlier(one.revokedAt, state.revokedMachines?.[one.machineId ?? ""]);
    return revokedAt === undefined ? one : { ...one, revokedAt };
  });
  return { ...state, issued };
}

/** Returns a digest that is equal for two copies of the state if they do not need to be merged. */
export function digestCaState(state: CaState): string {
  const records = state.issued.map(({ serialNumber, revokedAt, isPending, confirmedStep }) =>
    [serialNumber, revokedAt !== undefined, isPending === true, confirmedStep].join(),
  );
  const parts = [
    state.step ?? 0,
    formatTrusted(state),
    state.past.toSorted(),
    records.sort(),
    Object.keys(state.revokedMachines ?? {}).sort(),
  ];
  return createHash("sha256").update(JSON.stringify(parts)).digest("hex");
}
