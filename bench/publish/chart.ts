// The published results as an SVG bar chart. Bars are logarithmic, so that a factor has the same length on both sides.
import { compare, type Entry, formatFactor } from "./comparison.ts";
import type { Group } from "./selection.ts";

const width = 860;
const lineHeight = 22;
const marginX = 12;
/** Where both servers are equal. */
const axisX = 540;
const doublingWidth = 52;
/** Longer bars are cut off; their labels still have the factor. */
const factorMax = { upstream: 8, appliance: 32, neither: 2 } as const;
const colours = { appliance: "#0969da", upstream: "#bc4c00", neither: "#6e7781" } as const;

export function drawChart(groups: readonly Group<Entry>[]): string {
  const lines = [
    text("upstream is better", `x="${axisX - 8}" text-anchor="end" fill="${colours.upstream}"`) +
      text("the appliance is better", `x="${axisX + 8}" fill="${colours.appliance}"`),
    ...groups.flatMap(({ title, entries }) => [
      text(title, `x="${marginX}" font-weight="bold"`),
      ...entries.map(drawEntry),
    ]),
  ];
  const height = (lines.length + 1) * lineHeight;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" font-family="sans-serif" font-size="13">`,
    "<title>The appliance compared with upstream etcd</title>",
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    ...lines.map((line, n) => `<g transform="translate(0 ${(n + 1) * lineHeight})">${line}</g>`),
    `<path d="M${axisX} ${marginX}V${height - marginX}" stroke="#24292f"/>`,
    "</svg>\n",
  ].join("\n");
}

function drawEntry({ title, outcome }: Entry): string {
  const { winner, factor } = compare(outcome);
  const length = Math.round(Math.log2(Math.min(factor, factorMax[winner])) * doublingWidth);
  const barLength = winner === "neither" ? 0 : length;
  const isLeft = winner === "upstream";
  const x = isLeft ? axisX - barLength : axisX;
  const bar = `<rect x="${x}" y="-12" width="${barLength}" height="15" fill="${colours[winner]}"/>`;
  const place = isLeft ? `x="${x - 6}" text-anchor="end"` : `x="${x + barLength + 6}"`;
  const label = winner === "neither" ? "about equal" : formatFactor(factor);
  return text(title, `x="${2 * marginX}"`) + bar + text(label, `${place} fill="${colours[winner]}"`);
}

function text(content: string, attributes: string): string {
  return `<text ${attributes}>${content.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</text>`;
}
