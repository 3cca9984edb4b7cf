/** Returns the name of an enum value, such as `NOSPACE`, or its number if this version has no name for it. */
export function enumName(values: Readonly<Record<string, number>>, value: number): string {
  return Object.entries(values).find(([, known]) => known === value)?.[0] ?? String(value);
}
