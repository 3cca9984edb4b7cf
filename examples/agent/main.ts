// Checks the load of a machine by rules that are kept in etcd, and reports there that the machine is alive.
import { loadavg } from "node:os";
import { announce } from "../shared/announce.ts";
import { follow, type Snapshot } from "../shared/follow.ts";
import { start } from "../shared/program.ts";

interface Settings {
  readonly intervalSeconds: number;
  /** Load thresholds by rule name. */
  readonly rules: ReadonlyMap<string, number>;
}

/** @throws {RangeError} */
function parse(values: Snapshot["values"]): Settings {
  let intervalSeconds = 10;
  const rules = new Map<string, number>();
  for (const [key, value] of values) {
    const number = /^\d{1,6}$/.test(value) ? Number(value) : -1;
    if (key.startsWith("rules/") && number >= 0) rules.set(key.slice("rules/".length), number);
    else if (key === "interval-seconds" && number >= 1) intervalSeconds = number;
    else {
      const wanted = "expected interval-seconds from 1, or rules/NAME from 0";
      throw new RangeError(`${key} is "${value}"; ${wanted}`);
    }
  }
  return { intervalSeconds, rules };
}

function checkLoad(rules: Settings["rules"]): void {
  const [load = 0] = loadavg();
  for (const [rule, limit] of rules) if (load >= limit) console.log(`alert ${rule}`);
}

const program = start("agent HOST");

async function followSettings(): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  for await (const { revision, values } of follow(program, "/monitoring/settings/")) {
    try {
      const { intervalSeconds, rules } = parse(values);
      console.log(`revision ${revision} in use: rules=${rules.size} interval=${intervalSeconds}`);
      clearInterval(timer);
      timer = setInterval(checkLoad, intervalSeconds * 1000, rules);
    } catch (error) {
      console.log(`revision ${revision} refused: ${(error as RangeError).message}`);
    }
  }
  clearInterval(timer);
}

const following = followSettings();
// Outside of the settings: otherwise every agent would be notified of every other agent's updates.
await announce(program, `/monitoring/alive/${program.args[0]}`, `since ${new Date().toISOString()}`);
await following;
await program.client.close();
