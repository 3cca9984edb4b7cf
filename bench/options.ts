import { parseArgs } from "node:util";

const { values, tokens } = parseArgs({
  tokens: true,
  options: {
    json: { type: "string" },
    /** Measures the published rows, and puts the results into docs/benchmarks.md and the README. */
    write: { type: "boolean", default: false },
    /** Only rows with one of these texts in their names. */
    only: { type: "string", multiple: true, default: [""] },
    /** By default three, and one for rows that take long. */
    rounds: { type: "string" },
    /** Rows that take minutes: ten million keys. */
    large: { type: "boolean", default: false },
    /** For a store of many keys, skips deletion and compaction. */
    brief: { type: "boolean", default: false },
    /** Without upstream etcd: for how figures of the appliance compare with one another. */
    alone: { type: "boolean", default: false },
    /** Keys are written in ascending order, not at random. */
    ascending: { type: "boolean", default: false },
    /** Seed for the order in which keys are written. */
    seed: { type: "string", default: "1" },
  },
});

const other = tokens.find((token) => token.kind === "option" && token.name !== "write" && token.name !== "json");
if (values.write && other?.kind === "option") {
  console.error(`--write always measures the same rows in the same way; run it without ${other.rawName}`);
  process.exit(2);
}

const publishedRounds = 3;
const rounds = values.rounds === undefined ? undefined : Number(values.rounds);

export const options = {
  ...values,
  brief: values.brief || values.write,
  rounds: values.write ? publishedRounds : rounds,
  seed: Number(values.seed),
};
