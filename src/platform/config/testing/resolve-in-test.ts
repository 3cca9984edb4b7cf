import assert from "node:assert/strict";
import { ConfigError } from "../config-error.ts";
import { type Resolution, type RunResolution, resolveSettings } from "../resolve.ts";

export interface Io {
  readonly argv?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The only file, named by its path as in `config-file`. */
  readonly file?: { readonly path: string; readonly text: string | Uint8Array };
  readonly defaultHost?: string;
}

export function resolveIn(io: Io): Promise<Resolution> {
  return resolveSettings({
    argv: io.argv ?? [],
    env: io.env ?? {},
    readFile: async (path) => {
      if (io.file?.path !== path) throw new Error(`ENOENT: no such file, open '${path}'`);
      const { text } = io.file;
      return typeof text === "string" ? Buffer.from(text) : text;
    },
    defaultHost: () => io.defaultHost,
  });
}

/** The settings of a start that must succeed. */
export async function runIn(io: Io): Promise<RunResolution> {
  const resolution = await resolveIn(io);
  assert.ok(resolution.kind === "run");
  return resolution;
}

/** The error of a start that must fail. */
export async function rejectionIn(io: Io): Promise<ConfigError> {
  try {
    await resolveIn(io);
  } catch (error) {
    assert.ok(error instanceof ConfigError, String(error));
    assert.ok(!/[\r\n]/.test(error.message), "the message is one line");
    assert.ok(error.message.startsWith("Cannot start: "));
    return error;
  }
  return assert.fail("startup did not fail");
}
