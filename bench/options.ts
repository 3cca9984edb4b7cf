import { parseArgs } from "node:util";

const { values } = parseArgs({
  options: {
    json: { type: "string" },
    /** Puts the results into docs/benchmarks.md. */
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

export const options = {
  ...values,
  rounds: values.rounds === undefined ? undefined : Number(values.rounds),
  seed: Number(values.seed),
};
