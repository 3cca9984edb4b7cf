// `record-version.ts <version> <directory>`: writes the transcripts of one version below the directory.
// scripts/record.ts starts it.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { officialEtcd, officialVersion } from "../support/official.ts";
import { recordings } from "./recordings.ts";

const [version, directory] = process.argv.slice(2);
if (officialVersion() !== version) {
  throw new Error(`Cannot record ${version}: ${officialEtcd} is ${officialVersion()}`);
}
for (const { path, record } of recordings.filter((recording) => recording.version === version)) {
  const file = join(directory!, path);
  const transcript = await record();
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, transcript);
  console.log(`recorded ${path}`);
}
