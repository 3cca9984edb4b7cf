// The loads that users have: real programs, values of all sizes, many connections, small containers and idle time.
import type { Row } from "../row.ts";
import { rows as idleRows } from "./idle.ts";
import { rows as programRows } from "./programs.ts";
import { rows as requestRows } from "./requests.ts";
import { rows as smallMemoryRows } from "./small-memory.ts";
import { watchDelayRow } from "./watch-delay.ts";

/** `--only everyday` selects them. */
export const everydayRows: readonly Row[] = [requestRows, watchDelayRow, idleRows, smallMemoryRows, programRows]
  .flat()
  .map((row) => ({ ...row, name: `everyday: ${row.name}` }));
