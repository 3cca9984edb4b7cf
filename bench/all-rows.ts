import { rows as adverseRows } from "./cluster/adverse.ts";
import { rows as resumedWatchRows } from "./cluster/resumed-watches.ts";
import { clusterRows } from "./cluster/rows.ts";
import { everydayRows } from "./everyday/rows.ts";
import { rows as lightLoadRows } from "./fleet/light-load.ts";
import { rows as fleetRows } from "./fleet/rows.ts";
import { rows as interfaceRows } from "./interfaces.ts";
import { rows as manyKeysRows } from "./many-keys.ts";
import { rows as proxyRows } from "./proxy.ts";
import { rows as queueRows } from "./queues.ts";
import type { Row } from "./row.ts";
import { rows as memberRows } from "./rows.ts";
import { rows as largeDatabaseRows } from "./steady/large-database.ts";
import { rows as steadyRows } from "./steady/rows.ts";
import { rows as tlsRows } from "./tls.ts";
import { rows as toolRows } from "./tools.ts";
import { rows as userRows } from "./users.ts";

export const allRows: readonly Row[] = [
  everydayRows,
  memberRows,
  interfaceRows,
  steadyRows,
  largeDatabaseRows,
  manyKeysRows,
  tlsRows,
  userRows,
  queueRows,
  toolRows,
  proxyRows,
  fleetRows,
  clusterRows,
  resumedWatchRows,
  lightLoadRows,
  adverseRows,
].flat();
