// What upstream etcdctl prints on upstream etcd of the same version, for every scenario. `npm run record` writes the
// files: a line `## <name>` for each scenario, then its steps, each with its output and exit code.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { upstreamVersion } from "../../support/upstream.ts";
import { authScenarios } from "./auth-scenarios.ts";
import { keyValueScenarios } from "./key-value-scenarios.ts";
import { memberScenarios } from "./member-scenarios.ts";
import { normalize } from "./normalize.ts";
import { type Etcdctl, etcdctlOf, type Scenario, transcriptOf } from "./session.ts";
import { toolScenarios, userScenarios } from "./tool-scenarios.ts";

export const recordedScenarios: readonly Scenario[] = [
  ...keyValueScenarios,
  ...memberScenarios,
  ...toolScenarios,
  ...authScenarios,
  ...userScenarios,
];

export function etcdctlRecordingFile(version: string): string {
  return join(import.meta.dirname, `testdata/etcdctl-${version}.txt`);
}

/** Runs the scenario on a new server. */
export async function runScenario(
  scenario: Scenario,
  { tool, server: kind }: { readonly tool: ServerKind | Etcdctl; readonly server: ServerKind },
): Promise<string> {
  const server = await TestServer.start(kind, scenario.serverArgs);
  try {
    return normalize(await transcriptOf(server, scenario, typeof tool === "string" ? etcdctlOf[tool] : tool));
  } finally {
    await server.stop();
  }
}

/** The contents of the file for the version that ETCD_UPSTREAM selects. */
export async function recordEtcdctl(): Promise<string> {
  const sections: string[] = [];
  for (const scenario of recordedScenarios) {
    const transcript = await runScenario(scenario, { tool: "upstream", server: "upstream" });
    sections.push(`## ${scenario.name}\n${transcript}`);
  }
  return sections.join("");
}

export function recordedTranscript(version: string, { name }: Scenario): string {
  const heading = `${name}\n`;
  const sections = readFileSync(etcdctlRecordingFile(version), "utf8").split(/^## /m);
  const section = sections.find((text) => text.startsWith(heading));
  assert.ok(section !== undefined, `No transcript of "${name}" for ${version}: npm run record`);
  return section.slice(heading.length);
}

/** The transcript of the installed upstream programs. They run only if their version has no recording. */
export async function upstreamTranscript(scenario: Scenario): Promise<string> {
  const version = upstreamVersion();
  if (existsSync(etcdctlRecordingFile(version))) return recordedTranscript(version, scenario);
  return runScenario(scenario, { tool: "upstream", server: "upstream" });
}
