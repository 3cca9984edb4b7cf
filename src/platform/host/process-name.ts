import { readFile, writeFile } from "node:fs/promises";

/**
 * Sets the process name, which `ps`, `top` and `pidof` would otherwise see as Node's. The single executable does not
 * need this, because it is named after its file.
 */
export async function nameProcess(name: string): Promise<void> {
  if (process.getBuiltinModule("node:sea").isSea()) return;
  try {
    // pidof compares the name only if the first argument has a space. `ps` shows the same text as before.
    process.title = (await readFile("/proc/self/cmdline", "utf8")).replaceAll("\0", " ").trimEnd();
    await writeFile("/proc/self/comm", name);
  } catch {}
}
