import type { ReadFile, ServiceFile } from "../../platform/config/index.ts";
import { decodeFileText } from "../../platform/config/index.ts";

/** Set by the units of the appliance: the files with the variables, separated by colons. */
const filesVariable = "SETTINGS_FILES";

export interface Environment {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly readFile: ReadFile;
}

/** The files of the unit that started this process; none without a unit. */
export async function readSettingsFiles({ env, readFile }: Environment): Promise<ServiceFile[]> {
  const paths = (env[filesVariable] ?? "").split(":").filter((path) => path !== "");
  return Promise.all(
    paths.map(async (path) => {
      // The unit requires none of them, and some may be readable only by root.
      const bytes = await readFile(path).catch(() => new Uint8Array());
      return { path, text: decodeFileText(bytes).text };
    }),
  );
}
