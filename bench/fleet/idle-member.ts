// `idle-member.ts [--scale N]` prints what N times 5,000 idle proxies cost one of three members. The clients only
// follow the reports and discard them, so two cores can run more of them than of the simulated proxies of run.ts.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type ClientHttp2Session, connect } from "node:http2";
import { setTimeout as pause } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import { applianceVersion, proxyField } from "../../src/platform/base/index.ts";
import { clusterReportPath, pushLimits } from "../../src/wire/http/index.ts";
import { options } from "../options.ts";
import { withTlsCluster } from "../tls.ts";
import { usageSince } from "../usage.ts";

const size = Math.round(5_000 * options.scale);
const members = 3;
const concurrentDials = 50;

async function follow(session: ClientHttp2Session, at: number): Promise<void> {
  const path = `${clusterReportPath}?follow${at % members === 0 ? "&heartbeat" : ""}`;
  const stream = session.request({ ":path": path, [proxyField]: `web${at} ${applianceVersion}` });
  stream.on("end", () => session.destroyed || follow(session, at));
  await once(stream.resume(), "response");
}

await withTlsCluster({ kind: "appliance", members, isMutual: true }, async ([member], files) => {
  const [ca, cert, key] = [files.ca, files.cert, files.key].map((path) => readFileSync(path));
  const secureContext = createSecureContext({ ca, cert, key });
  const empty = member!.usage();
  const sessions: ClientHttp2Session[] = [];
  const dial = async (): Promise<void> => {
    while (sessions.length < size) {
      const session = connect(`https://127.0.0.1:${member!.securePort}`, { secureContext });
      await follow(session, sessions.push(session));
    }
  };
  await Promise.all(Array.from({ length: concurrentDials }, dial));
  console.log(`accepting ${size} proxies: ${usageSince(empty, member!.usage()).cpuSeconds.toFixed(1)} s of CPU time`);
  await pause(pushLimits.streamMs / 4);
  // Most streams are replaced once in this time.
  const before = member!.usage();
  await pause(pushLimits.streamMs);
  const used = usageSince(before, member!.usage());
  const percent = (100 * used.cpuSeconds) / (pushLimits.streamMs / 1_000);
  const kib = (used.anonymousBytes - empty.anonymousBytes) / 1_024 / size;
  console.log(`idle: ${percent.toFixed(1)} % of a core, ${kib.toFixed(0)} KiB of anonymous memory per proxy`);
  for (const session of sessions) session.destroy();
  return { ...used, value: percent };
});
