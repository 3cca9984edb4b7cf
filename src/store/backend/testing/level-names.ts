// Names of a database's files, as assigned by LevelDB (db/filename.cc).

const digits = 6;

export const currentName = "CURRENT";
export const manifestName = (number: number): string => `MANIFEST-${padded(number)}`;
export const logName = (number: number): string => `${padded(number)}.log`;
export const tableName = (number: number): string => `${padded(number)}.ldb`;
export const tempName = (number: number): string => `${padded(number)}.dbtmp`;

export type NumberedKind = "manifest" | "log" | "table" | "passing";

const patterns: readonly (readonly [NumberedKind, RegExp])[] = [
  ["manifest", /^MANIFEST-(\d+)$/],
  ["log", /^(\d+)\.log$/],
  ["table", /^(\d+)\.(?:ldb|sst)$/],
  ["passing", /^(\d+)\.dbtmp$/],
];

/** undefined: a file without a number, or not one of LevelDB. */
export function parseName(name: string): { readonly kind: NumberedKind; readonly number: number } | undefined {
  for (const [kind, pattern] of patterns) {
    const found = pattern.exec(name);
    if (found !== null) return { kind, number: Number(found[1]) };
  }
  return undefined;
}

function padded(number: number): string {
  return `${number}`.padStart(digits, "0");
}
