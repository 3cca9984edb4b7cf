// The CPU time of this thread as Linux samples it: each timer interrupt adds one period to the thread that it finds
// running. If a hypervisor pauses the virtual CPU, the exact clock may count the whole pause, but this one counts at
// most one period.

/** The ID of the calling thread's CPUCLOCK_PROF, which libc has no name for. */
const clockId = -4;

const signature = { arguments: ["i32", "buffer"], return: "i32" } as const;
const libc = process.getBuiltinModule("node:ffi").dlopen(null, { clock_gettime: signature, clock_getres: signature });
const timespec = Buffer.alloc(16);

function readMs(name: "clock_gettime" | "clock_getres"): number {
  if (libc.functions[name](clockId, timespec) !== 0) throw new Error(`Cannot read the CPU time: ${name} failed`);
  return Number(timespec.readBigInt64LE(0)) * 1e3 + Number(timespec.readBigInt64LE(8)) / 1e6;
}

export const samplePeriodMs = readMs("clock_getres");

export function sampledCpuMs(): number {
  return readMs("clock_gettime");
}
