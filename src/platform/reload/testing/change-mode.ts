import { chmod, stat } from "node:fs/promises";

/** Changes nothing but the mode and ctime of a file. File times may advance only once per kernel tick. */
export async function changeMode(path: string, mode: number): Promise<void> {
  const ctimeNs = async () => (await stat(path, { bigint: true })).ctimeNs;
  const before = await ctimeNs();
  while ((await ctimeNs()) === before) await chmod(path, mode);
}
