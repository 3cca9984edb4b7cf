// Operators have units of their own with the names of the package's, and systemd prefers those.
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

export const packagedUnitDirectory = "/usr/lib/systemd/system";
const preferredDirectories = ["/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system"];
/** In the description of every packaged unit, and so in a copy from `systemctl edit --full`. */
const marker = "(etcd-appliance)";

/**
 * packaging/own-units has the same rule for the scripts that run without the programs.
 * @returns the path of the operator's file, by the name of the packaged unit that it hides
 */
export async function findHiddenUnits(root = "/"): Promise<Map<string, string>> {
  const read = (path: string): Promise<string> => readFile(join(root, path), "utf8").catch(() => "");
  const names = await readdir(join(root, packagedUnitDirectory)).catch(() => []);
  const hidden = new Map<string, string>();
  for (const name of names.filter((one) => one.startsWith("etcd")).sort()) {
    if (!(await read(join(packagedUnitDirectory, name))).includes(marker)) continue;
    for (const path of preferredDirectories.map((directory) => join(directory, name)).toReversed()) {
      // A mask is empty.
      const text = await read(path);
      if (text !== "" && !text.includes(marker)) hidden.set(name, path);
    }
  }
  return hidden;
}
