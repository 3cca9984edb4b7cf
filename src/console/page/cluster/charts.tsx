// The cluster's last minutes, from the member lists that the page polls.
import { useMemo } from "preact/hooks";
import type { ConsoleMember, ConsoleMembers } from "../../contract.ts";
import { addSample, listValues, type Measure, measures, type Sample } from "../model/activity.ts";
import { useApp } from "../ui/app.ts";
import { memberName } from "./actions.ts";
import { Chart, type Line } from "./chart.tsx";

/** The samples are kept outside the component, so that visiting another view does not clear the charts. */
let recorded: readonly Sample[] = [];

const topsMin: Readonly<Record<Measure, number>> = { requests: 3, latency: 1, walFsync: 1, size: 1_000, lag: 10 };

interface ChartsProps {
  /** The latest response. */
  readonly latest: ConsoleMembers;
  /** The members, in the same order as in the member table. */
  readonly members: readonly ConsoleMember[];
}

export function Charts({ latest, members }: ChartsProps) {
  const { t, format } = useApp();
  const samples = useMemo(() => {
    recorded = addSample(recorded, { atMs: Date.now(), members: latest.members });
    return recorded;
  }, [latest]);
  const timesMs = samples.map(({ atMs }) => atMs);
  const quotas = members.flatMap(({ status }) => status?.quotaBytes ?? []);
  const quota: Line = { label: t.quotaLine, values: timesMs.map(() => Math.min(...quotas)) };
  const formatNumber = (value: number): string =>
    format.number(value < 100 ? Number(value.toPrecision(2)) : Math.round(value));
  return (
    <section aria-label={t.activity}>
      <div class="title-row">
        <h2>{t.activity}</h2>
      </div>
      <div class="charts">
        {measures.map((measure) => (
          <Chart
            key={measure}
            title={t.charts[measure]}
            timesMs={timesMs}
            lines={members.map((member) => ({
              label: memberName(member),
              values: listValues(samples, member.id, measure),
            }))}
            limit={measure === "size" && quotas.length > 0 ? quota : undefined}
            topMin={topsMin[measure]}
            formatValue={measure === "size" ? format.bytes : formatNumber}
          />
        ))}
      </div>
    </section>
  );
}
