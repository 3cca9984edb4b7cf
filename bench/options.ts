import { parseArgs } from "node:util";

const { values, tokens } = parseArgs({
  tokens: true,
  options: {
    json: { type: "string" },
    /** Measures the published rows, and puts the results into docs/benchmarks.md and the README. */
    write: { type: "boolean", default: false },
    /** Runs the sweep of the API instead of the rows. */
    sweep: { type: "boolean", default: false },
    /** Only rows with one of these texts in their names. */
    only: { type: "string", multiple: true, default: [""] },
    /** By default three, and one for rows that take long. */
    rounds: { type: "string" },
    /** Rows that take minutes: ten million keys, and a database of 20 GiB. */
    large: { type: "boolean", default: false },
    /** For a store of many keys, skips deletion and compaction. */
    brief: { type: "boolean", default: false },
    /** Without upstream etcd: for how figures of the appliance compare with one another. */
    alone: { type: "boolean", default: false },
    /** Keys are written in ascending order, not at random. */
    ascending: { type: "boolean", default: false },
    /** Seed for the order in which keys are written. */
    seed: { type: "string", default: "1" },
    /** A factor for the number of keys in the steady loads: 1 is 50,000 pods. */
    scale: { type: "string", default: "1" },
    /** The duration of the steady loads. At scale 1, the appliance begins to rewrite segments after about 160 s. */
    seconds: { type: "string", default: "240" },
  },
});

/** The options that these two allow beside them. */
const allowedWith = { write: ["json", "rounds"], sweep: ["only", "alone", "scale"] };
for (const mode of ["write", "sweep"] as const) {
  const other = tokens.find((token) => token.kind === "option" && ![mode, ...allowedWith[mode]].includes(token.name));
  if (!values[mode] || other?.kind !== "option") continue;
  console.error(`Cannot use ${other.rawName} with --${mode}; expected only --${allowedWith[mode].join(", --")}`);
  process.exit(2);
}

function parsePositive(option: "scale" | "seconds" | "rounds"): number {
  const number = Number(values[option]);
  if (number > 0 && Number.isFinite(number)) return number;
  console.error(`Cannot use --${option} ${values[option]}; expected a number above 0`);
  process.exit(2);
}

const publishedRounds = 3;
const rounds = values.rounds === undefined ? undefined : Math.ceil(parsePositive("rounds"));

export const options = {
  ...values,
  brief: values.brief || values.write,
  rounds: values.write ? (rounds ?? publishedRounds) : rounds,
  seed: Number(values.seed),
  scale: parsePositive("scale"),
  seconds: parsePositive("seconds"),
};
