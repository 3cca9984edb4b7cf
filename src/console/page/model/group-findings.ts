import type { ConsoleFinding } from "../../contract.ts";

/** Findings of the same kind, merged across the members that they concern. */
interface FindingGroup extends Pick<ConsoleFinding, "severity" | "remedy"> {
  /** There is one line per distinct text, because members may report different figures. */
  readonly lines: readonly { readonly abouts: readonly string[]; readonly text: string }[];
}

/** Groups findings with the same severity, code and remedy, in order of first appearance. */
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
