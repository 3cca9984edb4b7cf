// Keeps the settings of an application up to date while it runs.
import { follow, type Snapshot } from "../shared/follow.ts";
import { start } from "../shared/program.ts";

interface Settings {
  readonly logLevel: string;
  readonly rateLimit: number;
}

/** Checks all settings, so that the application never runs with half of a change. @throws {RangeError} */
function parse(values: Snapshot["values"]): Settings {
  const logLevel = values.get("log-level") ?? "info";
  if (!["debug", "info", "warn"].includes(logLevel)) {
    throw new RangeError(`log-level is "${logLevel}"; expected debug, info or warn`);
  }
  const rateLimit = values.get("rate-limit") ?? "100";
  if (!/^[1-9]\d{0,8}$/.test(rateLimit)) {
    throw new RangeError(`rate-limit is "${rateLimit}"; expected a whole number above 0`);
  }
  return { logLevel, rateLimit: Number(rateLimit) };
}

const program = start("configuration APPLICATION");
for await (const { revision, values } of follow(program, `/configuration/${program.args[0]}/`)) {
  try {
    const { logLevel, rateLimit } = parse(values);
    // Here the application applies its new settings.
    console.log(`revision ${revision} in use: log-level=${logLevel} rate-limit=${rateLimit}`);
  } catch (error) {
    console.log(`revision ${revision} refused: ${(error as RangeError).message}`);
  }
}
await program.client.close();
console.log("stopped");
