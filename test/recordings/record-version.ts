// `record-version.ts <version> <directory>`: writes the transcripts of one version below the directory.
// scripts/record.ts starts it.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { upstreamEtcd, upstreamVersion } from "../support/upstream.ts";
import { recordings } from "./recordings.ts";

const [version, directory] = process.argv.slice(2);
if (upstreamVersion() !== version) {
  throw new Error(`Cannot record ${version}: ${upstreamEtcd} is ${upstreamVersion()}`);
}
for (const { path, record } of recordings.filter((recording) => recording.version === version)) {
  const file = join(directory!, path);
  const transcript = await record();
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, transcript);
  console.log(`recorded ${path}`);
}
