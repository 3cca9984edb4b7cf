// The cost of a store with many keys, and whether the cost per key grows with the store.
import type { Measured } from "./measured.ts";
import { options } from "./options.ts";
import { type Row, sharedRun } from "./row.ts";
import { type StoreLife, storeLife } from "./store-life.ts";

const million = 1_000_000;
const ofSmall = sharedRun((kind) => storeLife(kind, million));
const ofLarge = sharedRun((kind) => storeLife(kind, 10 * million));
const growthMax = 1.25;

const steps: Readonly<Record<keyof StoreLife, string>> = {
  writing: "written in txns of 128",
  restart: "restart",
  deleting: "half deleted in txns of 128",
  compacting: "compacted then",
};

function rowsOf(keys: number): readonly Row[] {
  const isLarge = keys > million;
  const ofLife = isLarge ? ofLarge : ofSmall;
  const row = { better: "less", rounds: 1, isLeftOut: isLarge && !options.large } as const;
  const name = `${keys.toLocaleString("en")} keys`;
  const cpu = (step: keyof StoreLife, target: number): Row => ({
    ...row,
    name: `${name}, ${steps[step]}: server CPU`,
    isLeftOut: row.isLeftOut || isSkipped(step),
    unit: "s",
    target,
    run: ofLife((life) => byCpu(life[step]!)),
  });
  return [
    cpu("writing", 0.5),
    {
      ...row,
      name: `${name}, ${steps.writing}: RSS after it`,
      unit: "MB",
      target: 1,
      run: ofLife((life) => byMemory(life.writing)),
    },
    {
      ...row,
      name: `${name}, restart until /health is true`,
      unit: "s",
      target: 0.4,
      run: ofLife((life) => life.restart),
    },
    {
      ...row,
      name: `${name}, restart: RSS after it`,
      unit: "MB",
      target: 1,
      run: ofLife((life) => byMemory(life.restart)),
    },
    cpu("deleting", 1),
    cpu("compacting", 1),
  ];
}

function isSkipped(step: keyof StoreLife): boolean {
  return options.brief && (step === "deleting" || step === "compacting");
}

function byCpu(measured: Measured): Measured {
  return { ...measured, value: measured.cpuSeconds };
}

function byMemory(measured: Measured): Measured {
  return { ...measured, value: measured.rssBytes / 1e6 };
}

function growthOf(step: keyof StoreLife): Row {
  return {
    name: `CPU of a key, ${steps[step]}: with 10,000,000 keys, of that with 1,000,000`,
    unit: "x",
    better: "less",
    target: growthMax,
    targetOf: "appliance",
    rounds: 1,
    isLeftOut: !options.large || isSkipped(step),
    async run(kind, round) {
      const small = await ofSmall((life) => life[step]!)(kind, round);
      const large = await ofLarge((life) => life[step]!)(kind, round);
      return { ...large, value: large.cpuSeconds / small.cpuSeconds / 10 };
    },
  };
}

export const rows: readonly Row[] = [
  ...[million, 10 * million].flatMap(rowsOf),
  growthOf("writing"),
  growthOf("restart"),
  growthOf("deleting"),
  growthOf("compacting"),
];
