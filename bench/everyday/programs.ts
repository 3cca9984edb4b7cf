// What three members use under real programs.
import { dirname } from "node:path";
import { type Row, sharedRun } from "../row.ts";
import { programOf } from "../servers.ts";

function programRows(name: string, { run, target }: { run: "runKubernetes" | "runPatroni"; target: number }): Row[] {
  const ofRun = sharedRun(async (kind) => {
    // The launchers of the tests read these when they are loaded.
    process.env.ETCD_UPSTREAM = programOf("upstream");
    process.env.APPLIANCE_TEST_BUILD = dirname(dirname(programOf("appliance")));
    return (await import("./program-runs.ts"))[run](kind);
  });
  const row = { better: "less", target, rounds: 1 } as const;
  return [
    {
      ...row,
      name: `${name}: CPU of starts`,
      unit: "s",
      run: ofRun((used) => ({ ...used, value: used.startSeconds })),
    },
    {
      ...row,
      name: `${name}: CPU in operation`,
      unit: "s",
      run: ofRun((used) => ({ ...used, value: used.cpuSeconds - used.startSeconds })),
    },
    { ...row, name: `${name}: RSS`, unit: "MB", run: ofRun((used) => ({ ...used, value: used.rssBytes / 1e6 })) },
  ];
}

export const rows: readonly Row[] = [
  ...programRows("Kubernetes on three members with TLS", { run: "runKubernetes", target: 1 }),
  ...programRows("Patroni on three members with TLS and users", { run: "runPatroni", target: 1.5 }),
];
