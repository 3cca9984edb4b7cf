// A thread that returns every message of its channel.
import { parentPort, workerData } from "node:worker_threads";
import { Channel, type ChannelEnd } from "../channel.ts";

const channel: Channel = new Channel(workerData as ChannelEnd, {
  onMessage: (kind, id, payload) => channel.send(kind, id, payload),
  afterBatch: setImmediate,
});
parentPort?.ref();
