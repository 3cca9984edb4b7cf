// `npm run -s map-stack -- <directory of source maps> < trace`: prints a stack trace or a log with source positions.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { mapStackTrace } from "./build/source-maps.ts";

const [directory = "."] = process.argv.slice(2);
if (existsSync(join(directory, "etcd.code.map"))) {
  process.stdout.write(mapStackTrace(await text(process.stdin), directory));
} else {
  console.error(`Cannot find etcd.code.map in ${directory}: expected the unpacked source maps of a release`);
  process.exitCode = 1;
}
