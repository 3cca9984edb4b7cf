// Which of the two servers is better in a row, and by how much.
import { type Outcome, ratioOf } from "../report.ts";
import type { PublishedRow } from "./selection.ts";

export interface Entry extends PublishedRow {
  readonly outcome: Outcome;
}

export interface Comparison {
  readonly winner: "appliance" | "upstream" | "neither";
  /** The better figure over the worse, or the reverse where less is better: at least 1. */
  readonly factor: number;
}

/** Runs differ by more than this, so a smaller factor has no winner. */
const factorMin = 1.1;

export function compare(outcome: Outcome): Comparison {
  const ratio = ratioOf(outcome);
  const advantage = outcome.row.better === "more" ? ratio : 1 / ratio;
  const factor = Math.max(advantage, 1 / advantage);
  if (factor < factorMin) return { winner: "neither", factor };
  return { winner: advantage > 1 ? "appliance" : "upstream", factor };
}

export function formatFactor(factor: number): string {
  return `${factor.toFixed(factor < 10 ? 1 : 0)}×`;
}
