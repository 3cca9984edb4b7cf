import type { ConsoleFinding } from "../../contract.ts";

/** One finding with everything that it is about. */
interface FindingGroup extends Pick<ConsoleFinding, "severity" | "remedy"> {
  /** One for each different text, as members may have different numbers. */
  readonly lines: readonly { readonly abouts: readonly string[]; readonly text: string }[];
}

/** Keeps the order of first appearance. */
export function groupFindings(findings: readonly ConsoleFinding[]): FindingGroup[] {
  const kinds = groupBy(findings, ({ severity, code, text, remedy }) => `${severity} ${code ?? text} ${remedy}`);
  return kinds.map((same) => ({
    ...same[0]!,
    lines: groupBy(same, ({ text }) => text).map((equal) => ({
      abouts: equal.map(({ about, member }) => (member === undefined ? about : `${member} (${about})`)),
      text: equal[0]!.text,
    })),
  }));
}

function groupBy<T>(items: readonly T[], toKey: (item: T) => string): T[][] {
  const groups = new Map<string, T[]>();
  for (const item of items) groups.set(toKey(item), [...(groups.get(toKey(item)) ?? []), item]);
  return [...groups.values()];
}
