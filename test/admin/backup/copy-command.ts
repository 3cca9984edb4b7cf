import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

/** A command for `--copy-to` that stores the copies in `kept`. */
export async function createCopyCommand(t: TestContext): Promise<{ readonly program: string; readonly kept: string }> {
  const directory = await temporaryDirectory(t);
  const [program, kept] = [join(directory, "keep"), join(directory, "kept")];
  await mkdir(kept);
  const cases = `put) cp "$2" "${kept}/$3" ;;\nlist) ls "${kept}" ;;\nget) cp "${kept}/$2" "$3" ;;`;
  await writeFile(program, `#!/bin/sh\ncase $1 in\n${cases}\nesac\n`, { mode: 0o755 });
  return { program, kept };
}
