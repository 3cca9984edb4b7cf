import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pipelinedRequestsMax } from "./limits.ts";

type Listener = (incoming: IncomingMessage, outgoing: ServerResponse) => void;

/**
 * Serves the pipelined requests of a connection one at a time, as Go does. Node would start them all at once and buffer
 * their responses, so a few kilobytes of requests could use gigabytes.
 */
export function serializePipelined(serve: Listener): Listener {
  const waiting = new WeakMap<Socket, number>();
  return (incoming, outgoing) => {
    if (outgoing.socket !== null) {
      serve(incoming, outgoing);
      return;
    }
    const { socket } = incoming;
    const count = (waiting.get(socket) ?? 0) + 1;
    waiting.set(socket, count);
    if (count > pipelinedRequestsMax) socket.destroy();
    outgoing.once("socket", () => {
      waiting.set(socket, waiting.get(socket)! - 1);
      serve(incoming, outgoing);
    });
  };
}
