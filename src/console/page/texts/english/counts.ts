export function keys(count: number, shown: string): string {
  return `${shown} ${count === 1 ? "key" : "keys"}`;
}
