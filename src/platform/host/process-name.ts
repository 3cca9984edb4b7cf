import { writeFile } from "node:fs/promises";

/** `ps` and `top` would show Node's name for the thread. The single executable already has the name of its file. */
export async function nameProcess(name: string): Promise<void> {
  if (process.getBuiltinModule("node:sea").isSea()) return;
  await writeFile("/proc/self/comm", name).catch(() => undefined);
}
