// Outgoing connections try every address of a name, as in Go.
import { errorMonitor } from "node:events";
import { connect, type LookupFunction, type NetConnectOpts, type Socket } from "node:net";
import { sharedLookup } from "./lookups.ts";

/** Opens a socket with `open`, which must pass the given options to Node. */
export function dialWith<Opened extends Socket>(open: (options: { lookup: LookupFunction }) => Opened): Opened {
  const socket = open({ lookup: sharedLookup });
  socket.on(errorMonitor, (error: Error) => {
    // If all addresses fail, Node's error has no message.
    if (error instanceof AggregateError) error.message ||= error.errors.map(({ message }) => message).join("; ");
  });
  return socket;
}

/** Use this instead of `net.connect` wherever the host may be a name. */
export function connectTcp(options: NetConnectOpts): Socket {
  return dialWith((defaults) => connect({ ...defaults, ...options }));
}
