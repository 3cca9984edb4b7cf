// Preloaded into a program. On SIGWINCH it logs its heap after a collection, and its longest tick since the last time.
const v8 = require("node:v8");

const readCpuMs = () => Object.values(process.threadCpuUsage()).reduce((sum, us) => sum + us / 1_000, 0);
let lastMs = readCpuMs();
let tickMs = 0;

function measureTick() {
  const nowMs = readCpuMs();
  [tickMs, lastMs] = [Math.max(tickMs, nowMs - lastMs), nowMs];
}

function report() {
  // This runs a full collection, and needs no flag.
  v8.queryObjects(class {}, { format: "count" });
  // Compiled code grows for a long time, but not with the events.
  const spaces = v8.getHeapSpaceStatistics().filter(({ space_name: name }) => !/code|trusted/.test(name));
  const heapBytes = spaces.reduce((sum, space) => sum + space.space_used_size, 0);
  console.error(`age probe: ${heapBytes} ${tickMs};`);
  [tickMs, lastMs] = [0, readCpuMs()];
}

if (require("node:worker_threads").isMainThread) {
  setInterval(measureTick, 10).unref();
  process.on("SIGWINCH", report);
}
