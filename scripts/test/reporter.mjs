// A reporter for the process of one test file. Its only output is a JSON object: `TestNames`, and `cpuSeconds`.
import { readFileSync } from "node:fs";
import { relative } from "node:path";

/** Linux counts in hundredths of a second, on every machine that Node runs on. */
const clockTicksPerSecond = 100;

/** Of this process and all its children that have exited. */
function readCpuSeconds() {
  const fields = readFileSync("/proc/self/stat", "utf8")
    .replace(/^.*\) /s, "")
    .split(" ");
  return fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0) / clockTicksPerSecond;
}

/** A name is `file: test > subtest`. Node reports tests in the order of their definition, also if they overlap. */
// biome-ignore lint/style/noDefaultExport: Node loads a reporter by its default export.
export default async function* report(events) {
  const names = { ran: [], skipped: [], failed: [] };
  const path = [];
  for await (const { type, data } of events) {
    const formatName = () => `${relative(".", process.argv[1])}: ${path.slice(0, data.nesting + 1).join(" > ")}`;
    if (type === "test:start") path[data.nesting] = data.name;
    if (type === "test:pass") (data.skip ? names.skipped : names.ran).push(formatName());
    if (type === "test:fail") for (const list of [names.ran, names.failed]) list.push(formatName());
  }
  yield JSON.stringify({ ...names, cpuSeconds: readCpuSeconds() });
}
