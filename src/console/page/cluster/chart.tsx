// One line chart. uPlot is loaded when the first is shown.
import { useEffect, useRef, useState } from "preact/hooks";
import type UPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { useApp, useLatest } from "../ui/app.ts";

export interface Line {
  readonly label: string;
  readonly values: readonly (number | null)[];
}

interface ChartProps {
  readonly title: string;
  readonly timesMs: readonly number[];
  readonly lines: readonly Line[];
  /** Drawn as a dashed line, so that the scale includes it. */
  readonly limit: Line | undefined;
  /** The top of the scale while all values are smaller. */
  readonly topMin: number;
  readonly formatValue: (value: number) => string;
}

const heightPx = 130;
/** The time axis is at least this long, so that the first points do not fill it. */
const spanMinMs = 60_000;
/** These colours are readable in the light and dark themes, and with the common kinds of colour blindness. */
const colours = ["#1f8fb5", "#d9822b", "#3aa076", "#c9669f", "#8a7be0", "#a39425", "#d45500"];
const limitColour = "#d64545";
const axisColour = "#7f8c8f";

export function Chart(props: ChartProps) {
  const { title, timesMs, lines, limit, formatValue } = props;
  const { format } = useApp();
  const parent = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(undefined);
  const latest = useLatest(props);
  const [pointed, setPointed] = useState<number>();
  const all = limit === undefined ? lines : [...lines, limit];
  useEffect(() => {
    let isGone = false;
    const element = parent.current!;
    const resizing = new ResizeObserver(() => plot.current?.setSize({ width: element.clientWidth, height: heightPx }));
    import("uplot").then(({ default: Plot }) => {
      if (isGone) return;
      const options = createOptions(latest.current, { formatTime: format.clock, onPoint: setPointed });
      plot.current = new Plot({ ...options, width: element.clientWidth }, toData(latest.current), element);
      resizing.observe(element);
    });
    return () => {
      isGone = true;
      resizing.disconnect();
      plot.current?.destroy();
      plot.current = undefined;
    };
  }, [all.map(({ label }) => label).join(), format]);
  useEffect(() => plot.current?.setData(toData(props)), [timesMs.at(-1)]);
  return (
    <figure class="chart" aria-label={title}>
      <figcaption>{title}</figcaption>
      <div ref={parent} class="plot" aria-hidden="true" />
      <ul class="plain">
        {all.map(({ label, values }, at) => {
          const value = values.at(pointed ?? -1) ?? null;
          return (
            <li key={at}>
              <svg viewBox="0 0 8 8" aria-hidden="true">
                <circle cx="4" cy="4" r="4" fill={at < lines.length ? colours[at % colours.length] : limitColour} />
              </svg>
              {label} <b>{value === null ? "–" : formatValue(value)}</b>
            </li>
          );
        })}
      </ul>
    </figure>
  );
}

function toData({ timesMs, lines, limit }: ChartProps): UPlot.AlignedData {
  return [[...timesMs], ...[...lines, ...(limit ? [limit] : [])].map(({ values }) => [...values])];
}

interface ChartHooks {
  readonly formatTime: (time: Date) => string;
  /** The index of the sample under the pointer. */
  readonly onPoint: (index: number | undefined) => void;
}

function createOptions(
  { lines, limit, topMin, formatValue }: ChartProps,
  { formatTime, onPoint }: ChartHooks,
): Omit<UPlot.Options, "width"> {
  const grid = { stroke: `${axisColour}33`, width: 1 };
  const axis = { stroke: axisColour, font: "11px system-ui, sans-serif", grid, ticks: { show: false } };
  return {
    height: heightPx,
    ms: 1,
    padding: [8, 32, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? undefined)] },
    scales: {
      x: { range: ({ data: [times] }) => [Math.min(times[0]!, times.at(-1)! - spanMinMs), times.at(-1)!] },
      y: { range: (_plot, _min, max) => [0, Math.max(topMin, (max ?? 0) * 1.1)] },
    },
    axes: [
      { ...axis, size: 24, space: 90, values: (_, ticks) => ticks.map((ms) => formatTime(new Date(ms))) },
      { ...axis, size: 60, space: 28, values: (_, ticks) => ticks.map(formatValue) },
    ],
    series: [
      {},
      ...lines.map((_, at) => ({ stroke: colours[at % colours.length]!, width: 1.5, points: { size: 3 } })),
      ...(limit ? [{ stroke: limitColour, dash: [4, 4], points: { show: false } }] : []),
    ],
  };
}
