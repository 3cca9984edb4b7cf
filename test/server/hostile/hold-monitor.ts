// Loaded before the server (`node --import`): measures how long the event loop is blocked. For each IPC message, it
// returns the longest time since the previous one, in milliseconds.
import { BlockingMeter } from "./blocking-meter.ts";

const tickMs = 1;
const meter = new BlockingMeter();

setInterval(() => meter.tick(), tickMs).unref();

process.on("message", () => process.send?.(meter.takeWorstMs()));
// The channel must not keep the server running.
process.channel?.unref();
