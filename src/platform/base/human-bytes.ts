const units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

/** A size as go-humanize writes it: powers of 1000, one decimal below 10: "20 kB", "2.1 GB". */
export function humanBytes(bytes: number): string {
  if (bytes < 10) return `${bytes} B`;
  let power = 0;
  while (power < units.length - 1 && bytes >= 1000 ** (power + 1)) power += 1;
  const value = Math.floor((bytes / 1000 ** power) * 10 + 0.5) / 10;
  return `${value < 10 ? value.toFixed(1) : halfToEven(value)} ${units[power]}`;
}

/** Go's %.0f for a number with one decimal. */
function halfToEven(value: number): number {
  const floor = Math.floor(value);
  if (value - floor !== 0.5) return Math.round(value);
  return floor % 2 === 0 ? floor : floor + 1;
}

export const sizeSyntax = "a whole number of bytes, or of KiB, MiB, GiB or TiB, such as 8GiB";

/** Converts a size such as `8GiB` to its bytes in decimal. Any other text is returned as it is. */
export function expandSize(text: string): string {
  const match = /^(\d{1,20}) ?([KMGT])iB$/.exec(text);
  return match === null ? text : String(BigInt(match[1]!) * 1024n ** BigInt("KMGT".indexOf(match[2]!) + 1));
}
