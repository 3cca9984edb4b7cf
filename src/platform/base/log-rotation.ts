import { errorMessage } from "./errors.ts";
/** --log-rotation-config-json, with etcd's defaults for missing keys. */
export interface LogRotation {
  /** Size in MiB at which a new file begins. Default 100. */
  readonly maxsize: number;
  /** Days after which old files are removed; 0 keeps them. */
  readonly maxage: number;
  /** The number of old files to keep. 0 keeps all of them. */
  readonly maxbackups: number;
  /** Names old files by local time instead of UTC. */
  readonly localtime: boolean;
  readonly compress: boolean;
}

const defaults: LogRotation = { maxsize: 100, maxage: 0, maxbackups: 0, localtime: false, compress: false };

/**
 * As in Go, the case of keys does not matter, and null and unknown keys are ignored. A number below 1 is the default.
 * @throws {Error} With etcd's text, if the text is not a rotation config.
 */
export function parseLogRotation(json: string): LogRotation {
  let given: unknown;
  try {
    given = JSON.parse(json);
  } catch (error) {
    throw new Error(`improperly formatted log rotation config: ${errorMessage(error)}`);
  }
  if (typeof given !== "object" || Array.isArray(given)) throw new Error("invalid log rotation config: not an object");
  let rotation = defaults;
  for (const [name, value] of Object.entries(given ?? {})) {
    const key = name.toLowerCase() as keyof LogRotation;
    if (!Object.hasOwn(defaults, key) || value === null) continue;
    const isNumber = typeof defaults[key] === "number";
    if (isNumber ? !Number.isInteger(value) : typeof value !== "boolean") {
      throw new Error(`invalid log rotation config: ${name} is not ${isNumber ? "an integer" : "a boolean"}`);
    }
    rotation = { ...rotation, [key]: isNumber && Number(value) < 1 ? defaults[key] : value };
  }
  return rotation;
}
