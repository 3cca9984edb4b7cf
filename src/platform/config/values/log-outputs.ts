import { fileURLToPath } from "node:url";
import { type Kind, ValueError } from "./kind.ts";
import { textList } from "./texts.ts";

/** Distinct outputs. A file URL, which upstream's logger accepts, becomes its path. */
export const logOutputList: Kind<readonly string[]> = {
  ...textList,
  allowed: "default, or a comma-separated list of stdout, stderr, systemd/journal, paths and file:/// URLs",
  parse(given) {
    const outputs = [...new Set(textList.parse(given).map(parseOutput))];
    if (outputs.length <= 1 || !outputs.includes("default")) return outputs;
    throw new ValueError('multi logoutput for "default" is not supported yet', "afterwards");
  },
};

function parseOutput(output: string): string {
  if (output === "") throw new ValueError("an output is empty", "afterwards");
  if (!/^file:\//i.test(output)) return output;
  try {
    const url = new URL(output);
    if (url.search === "" && url.hash === "") return fileURLToPath(url);
  } catch {}
  throw new ValueError("a file URL must have only a path, and optionally the host localhost", "afterwards");
}
