// Outgoing connections try every address of a name, as in Go.
import { errorMonitor } from "node:events";
import { connect, type LookupFunction, type NetConnectOpts, type Socket } from "node:net";

/**
 * Resolves names without Node's default AI_ADDRCONFIG, which omits an address family that only the loopback interface
 * has. With that flag, an IPv6-only machine could not reach a member on `localhost`, which listens on 127.0.0.1.
 */
const lookup: LookupFunction = (host, options, callback) =>
  process.getBuiltinModule("node:dns").lookup(host, { ...options, hints: 0 }, callback);

/** Opens a socket with `open`, which must pass the given options to Node. */
export function dialWith<Opened extends Socket>(open: (options: { lookup: LookupFunction }) => Opened): Opened {
  const socket = open({ lookup });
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
