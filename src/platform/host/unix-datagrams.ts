// Node cannot send datagrams to a unix socket, so this file calls socket(2) and sendto(2) through node:ffi.
//
//   sockaddr_un   u16 family (AF_UNIX, native byte order) | path | 0
import { endianness } from "node:os";

/** Linux's constants, the same on every architecture that Node has binaries for. */
const afUnix = 1;
const sockDgram = 2;
const sockNonblock = 0o4000;
const sockCloexec = 0o2000000;
const msgDontwait = 0x40;
const msgNosignal = 0x4000;

export interface DatagramSender {
  /**
   * Sends one datagram without blocking. Returns false on failure, as when the receiver is gone or its queue is full.
   */
  send(bytes: Buffer): boolean;
}

/** Opens a socket that is never closed. Returns undefined if that fails, for example without Linux or node:ffi. */
export function openDatagrams(path: string): DatagramSender | undefined {
  try {
    // `send` keeps a reference to the library, which must stay loaded as long as its functions are called.
    const library = process.getBuiltinModule("node:ffi").dlopen(null, {
      socket: { arguments: ["i32", "i32", "i32"], return: "i32" },
      sendto: { arguments: ["i32", "buffer", "u64", "i32", "buffer", "u32"], return: "i64" },
    });
    const fd = library.functions.socket(afUnix, sockDgram | sockNonblock | sockCloexec, 0);
    if (fd < 0) return undefined;
    const address = socketAddress(path);
    const flags = msgDontwait | msgNosignal;
    return {
      send(bytes) {
        const length = BigInt(bytes.length);
        return library.functions.sendto(fd, bytes, length, flags, address, address.length) === length;
      },
    };
  } catch {
    return undefined;
  }
}

export function socketAddress(path: string): Buffer {
  const family = Buffer.alloc(2);
  if (endianness() === "LE") family.writeUInt16LE(afUnix);
  else family.writeUInt16BE(afUnix);
  return Buffer.concat([family, Buffer.from(path), Buffer.alloc(1)]);
}
