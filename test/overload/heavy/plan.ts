// What the process of the heavy clients is told, and the data that they find.
export const targetKinds = ["member", "tls", "proxy", "grpc-proxy"] as const;

export interface Target {
  readonly kind: (typeof targetKinds)[number];
  readonly name: string;
  readonly url: string;
}

export interface RoundPlan {
  readonly seed: number;
  readonly groups: readonly string[];
  readonly targets: readonly Target[];
  readonly caFile: string;
  readonly durationMs: number;
  /** Root's token, while authentication is enabled. */
  readonly metadata: Readonly<Record<string, string>>;
  /** At the start of the round. It is not compacted. */
  readonly revision: number;
  /** The light clients need no revision before this one. */
  readonly compactableRevision: number;
}

/** No round removes these keys. */
export const largeKeys = { prefix: "heavy/large/", count: 120, valueBytes: 1_000_000 } as const;
export const smallKeys = { prefix: "heavy/small/", count: 30_000, valueBytes: 1_000 } as const;
/** Removed after each round. */
export const scratchPrefix = "heavy/scratch/";
export const root = { name: "root", password: "root-password" } as const;

export function prefixRange(prefix: string): { readonly key: Buffer; readonly rangeEnd: Buffer } {
  return { key: Buffer.from(prefix), rangeEnd: Buffer.from(`${prefix.slice(0, -1)}0`) };
}
