// A real Prometheus with the shipped rules. It only scrapes, and the only change to the rules is a shorter `for`.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { freeAddress } from "../support/addresses.ts";
import { EtcdProcess } from "../support/etcd-process.ts";

const rules = readFileSync(join(import.meta.dirname, "../../packaging/prometheus/etcd-alerts.yml"), "utf8");

/** Rules over a range of time describe the past, so they rightly outlast a fault. */
const aboutThePast: readonly string[] = (parse(rules).groups[0].rules as { alert: string; expr: string }[])
  .filter(({ expr }) => /\[\d+[mh]\]/.test(expr))
  .map(({ alert }) => alert);

interface Target {
  readonly name: string;
  readonly metricsAddress: string;
}

interface Alert {
  readonly state: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface Prometheus {
  /** `EtcdDiskFull m3` */
  listFiring(): Promise<string[]>;
  stop(): Promise<unknown>;
}

export async function startPrometheus(
  bin: string,
  { directory, jobs }: { readonly directory: string; readonly jobs: Readonly<Record<string, readonly Target[]>> },
): Promise<Prometheus> {
  const config = {
    global: { scrape_interval: "1s", evaluation_interval: "500ms" },
    rule_files: ["rules.yml"],
    scrape_configs: Object.entries(jobs).map(([job, targets]) => ({
      job_name: job,
      static_configs: targets.map(({ name, metricsAddress }) => ({
        targets: [metricsAddress],
        labels: { instance: name },
      })),
    })),
  };
  writeFileSync(join(directory, "rules.yml"), rules.replace(/^( +for:) \w+$/gm, "$1 1s"));
  writeFileSync(join(directory, "prometheus.yml"), JSON.stringify(config));
  const address = await freeAddress();
  const server = new EtcdProcess([
    join(bin, "prometheus"),
    `--config.file=${join(directory, "prometheus.yml")}`,
    `--storage.tsdb.path=${join(directory, "tsdb")}`,
    `--web.listen-address=${address}`,
  ]);
  return {
    async listFiring() {
      if (!server.isRunning) throw new Error(`Prometheus has exited:\n${server.log.tail}`);
      const { data } = (await (await fetch(`http://${address}/api/v1/alerts`)).json()) as { data: { alerts: Alert[] } };
      return data.alerts
        .filter(({ state, labels }) => state === "firing" && !aboutThePast.includes(labels.alertname!))
        .map(({ labels }) => `${labels.alertname} ${labels.instance ?? labels.job}`);
    },
    stop: () => server.kill(),
  };
}
