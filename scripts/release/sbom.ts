// The SBOM of a release, in CycloneDX 1.6. Each artefact is a component, and depends on the software that it contains.
import { basename } from "node:path";
import type { Commit } from "../build/commit.ts";
import { identity } from "../package/identity.ts";
import type { Component } from "./components.ts";
import { hashFile } from "./release-directory.ts";

export interface Artefact {
  readonly path: string;
  readonly type: "file" | "container";
  readonly contents: readonly Component[];
}

const refOf = (component: Component): string => component["bom-ref"];

/** The same artefacts give the same text. */
export async function formatSbom(artefacts: readonly Artefact[], commit: Omit<Commit, "changes">): Promise<string> {
  const { version } = identity;
  const sorted = artefacts.toSorted((a, b) => (a.path < b.path ? -1 : 1));
  const files = await Promise.all(
    sorted.map(async ({ path, type }): Promise<Component> => {
      const name = basename(path);
      return { "bom-ref": name, type, name, version, hashes: [{ alg: "SHA-256", content: await hashFile(path) }] };
    }),
  );
  const contents = new Map(sorted.flatMap(({ contents }) => contents.map((part) => [refOf(part), part] as const)));
  const product = {
    "bom-ref": "etcd-appliance",
    type: "application",
    name: "etcd-appliance",
    version,
    licenses: [{ expression: "Apache-2.0" }],
    properties: [{ name: "etcd-appliance:commit", value: commit.hash }],
  };
  const sbom = {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: { timestamp: new Date(commit.epoch * 1000).toISOString(), component: product },
    components: [...files, ...[...contents.keys()].sort().map((ref) => contents.get(ref))],
    dependencies: [
      { ref: product["bom-ref"], dependsOn: files.map(refOf) },
      ...sorted.map(({ path, contents }) => ({
        ref: basename(path),
        dependsOn: [...new Set(contents.map(refOf))].sort(),
      })),
    ],
  };
  return `${JSON.stringify(sbom, undefined, 2)}\n`;
}
