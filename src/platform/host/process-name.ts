import { readFile, writeFile } from "node:fs/promises";

/** `ps`, `top` and `pidof` would know the process as Node. The single executable already has the name of its file. */
export async function nameProcess(name: string): Promise<void> {
  if (process.getBuiltinModule("node:sea").isSea()) return;
  try {
    // pidof compares the name only if the first argument has a space. `ps` shows the same text as before.
    process.title = (await readFile("/proc/self/cmdline", "utf8")).replaceAll("\0", " ").trimEnd();
    await writeFile("/proc/self/comm", name);
  } catch {}
}
