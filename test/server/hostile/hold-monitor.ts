// Loaded before the server (`node --import`): measures how long the event loop is blocked. For each IPC message, it
// returns the longest time since the previous one, in milliseconds.
import { BlockingMeter } from "./blocking-meter.ts";

const tickMs = 1;
const meter = new BlockingMeter();

// The server calls malloc_trim from a timer, so whether a test meets that pause depends on the speed of the machine.
const ffi = process.getBuiltinModule("node:ffi");
const { dlopen } = ffi;
ffi.dlopen = ((path, definitions) => {
  const library = dlopen(path, definitions);
  const trim = library.functions.malloc_trim as ((pad: bigint) => number) | undefined;
  if (trim === undefined) return library;
  return { ...library, functions: { malloc_trim: (pad: bigint) => meter.exclude(() => trim(pad)) } };
}) as typeof dlopen;

setInterval(() => meter.tick(), tickMs).unref();

process.on("message", () => process.send?.(meter.takeWorstMs()));
// The channel must not keep the server running.
process.channel?.unref();
