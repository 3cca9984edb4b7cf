// What a binary does not list, from the Go modules that it is built from: errors, metrics that appear only after some
// event, and the names of flags that its help omits.
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatMetricLine } from "./lines.ts";

function readSources(module: "api" | "server", version: string, pattern: string): string {
  const args = ["mod", "download", "-json", `go.etcd.io/etcd/${module}/v3@v${version}`];
  const { Dir: cwd } = JSON.parse(execFileSync("go", args, { cwd: tmpdir(), encoding: "utf8" }));
  const files = globSync(pattern, { cwd }).filter((file) => !file.endsWith("_test.go"));
  return files.map((file) => readFileSync(join(cwd, file), "utf8")).join("\n");
}

export function listErrors(version: string): string[] {
  const source = readSources("api", version, "v3rpc/rpctypes/error.go");
  const errors = [...source.matchAll(/status\.(?:New|Error)\(codes\.(\w+), "(.*)"\)/g)];
  return errors.map(([, code, message]) => `error ${code} ${message}`);
}

export function listFlagCandidates(version: string): string[] {
  const source = readSources("server", version, "{embed,etcdmain}/config.go");
  // The name is the first string of a definition; the list of ignored flags has one name per line.
  const names = source.matchAll(/(?:\bfs\.\w+\((?:[^"]|"")*?|^\t\t)"([a-z][\w.-]*)",/gm);
  return [...names].map(([, name]) => name!);
}

export function listDeclaredMetrics(version: string): string[] {
  const source = readSources("server", version, "**/*.go");
  const declaration =
    /prometheus\.New(Counter|Gauge|Histogram|Summary)(Vec|Func)?\(\s*prometheus\.\w+\{(.*?)\n\s*\}(?:,\s*\[\]string\{(.*?)\})?/gs;
  return [...source.matchAll(declaration)].map(([, type, , options, labels = ""]) => {
    const parts = ["Namespace", "Subsystem", "Name"].flatMap(
      (key) => new RegExp(`\\b${key}: +"(\\w+)"`).exec(options!)?.[1] ?? [],
    );
    return formatMetricLine(parts.join("_"), type!.toLowerCase(), labels.match(/\w+/g) ?? []);
  });
}
