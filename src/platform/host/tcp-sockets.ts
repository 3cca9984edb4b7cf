// Socket options that Node does not offer. The numbers and layouts are those of Linux on x64 and arm64.
import type { TcpSockets } from "../base/index.ts";

/** A level, a name, and the size of the value. */
type SocketOption = readonly [number, number, number];

/** struct linger: whether it is on, and the seconds. */
const soLinger: SocketOption = [1, 13, 8];
/** 32-bit counters; SK_MEMINFO_WMEM_QUEUED is at offset 20. */
const soMeminfo: SocketOption = [1, 55, 24];
/** struct tcp_info; tcpi_bytes_acked is at offset 120, and tcpi_bytes_received at 128. */
const tcpInfo: SocketOption = [6, 11, 136];
const tcpNotsentLowat: SocketOption = [6, 25, 4];

/** Returns undefined without Linux or node:ffi. */
export function loadTcpSockets(): TcpSockets | undefined {
  const libc = loadLibc();
  if (libc === undefined) return undefined;
  const [value, length] = [Buffer.alloc(tcpInfo[2]), Buffer.alloc(4)];
  const get = (fd: number | undefined, [level, name, bytes]: SocketOption): boolean => {
    length.writeUInt32LE(bytes);
    return fd !== undefined && libc.getsockopt(fd, level, name, value, length) === 0 && length.readUInt32LE() === bytes;
  };
  const set = (fd: number | undefined, [level, name, bytes]: SocketOption, first: number): void => {
    value.fill(0, 0, bytes).writeInt32LE(first);
    if (fd !== undefined) libc.setsockopt(fd, level, name, value, bytes);
  };
  const readQueuedBytes = (fd: number | undefined) => (get(fd, soMeminfo) ? value.readUInt32LE(20) : undefined);
  return {
    readQueuedBytes,
    readTransferredBytes: (fd) => (get(fd, tcpInfo) ? value.readUIntLE(120, 6) + value.readUIntLE(128, 6) : undefined),
    limitUnsent: (fd, bytesMax) => set(fd, tcpNotsentLowat, Math.min(bytesMax, 2 ** 30)),
    discardOnClose(fd) {
      if (readQueuedBytes(fd)) set(fd, soLinger, 1);
    },
  };
}

function loadLibc() {
  if (process.platform !== "linux" || (process.arch !== "x64" && process.arch !== "arm64")) return undefined;
  try {
    return process.getBuiltinModule("node:ffi").dlopen(null, {
      getsockopt: { arguments: ["i32", "i32", "i32", "buffer", "buffer"], return: "i32" },
      setsockopt: { arguments: ["i32", "i32", "i32", "buffer", "u32"], return: "i32" },
    }).functions;
  } catch {
    return undefined;
  }
}
