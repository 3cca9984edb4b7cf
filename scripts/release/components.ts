// Third-party software in the artefacts, as components of CycloneDX 1.6. `npm sbom` cannot list it: it describes the
// installed tree, while the programs contain only what esbuild has bundled, including development dependencies.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type DebianPackage, debianRelease } from "../image/debian-packages.ts";
import { type Architecture, root } from "../package/identity.ts";

export interface Component {
  readonly "bom-ref": string;
  readonly type: "application" | "library" | "platform" | "file" | "container";
  readonly name: string;
  readonly version?: string;
  readonly purl?: string;
  readonly cpe?: string;
  readonly licenses?: readonly [{ readonly expression: string }];
  readonly hashes?: readonly { readonly alg: "SHA-256" | "SHA-512"; readonly content: string }[];
  /** What is compiled into it. */
  readonly components?: readonly Component[];
}

interface LockedPackage {
  readonly version: string;
  readonly license?: string;
  readonly integrity: string;
}

const readJson = <T>(path: string): T => JSON.parse(readFileSync(join(root, path), "utf8")) as T;
const lock = readJson<{ readonly packages: Readonly<Record<string, LockedPackage>> }>("package-lock.json");

/** @param path its key in package-lock.json. The hash is that of the package's archive. */
function npmComponent(path: string): Component {
  const locked = lock.packages[path];
  if (locked === undefined) throw new Error(`Cannot find ${path} in package-lock.json: run "npm ci"`);
  const { version, license, integrity } = locked;
  const name = path.split("node_modules/").at(-1)!;
  const purl = `pkg:npm/${name.replace("@", "%40")}@${version}`;
  const content = Buffer.from(integrity.replace(/^sha512-/, ""), "base64").toString("hex");
  return {
    "bom-ref": purl,
    type: "library",
    name,
    version,
    purl,
    ...(license !== undefined && { licenses: [{ expression: license }] }),
    hashes: [{ alg: "SHA-512", content }],
  };
}

/** Like `npmComponent`. @throws {Error} if the installed package, which was bundled, is not the locked one */
export function bundledComponent(path: string): Component {
  const component = npmComponent(path);
  const { version } = readJson<LockedPackage>(join(path, "package.json"));
  if (version === component.version) return component;
  throw new Error(`Cannot release with ${path} ${version}: package-lock.json has ${component.version}; run "npm ci"`);
}

function genericComponent(name: string, version: string): Component {
  const purl = `pkg:generic/${name}@${encodeURIComponent(version)}`;
  return { "bom-ref": purl, type: "library", name, version, purl };
}

/** Entries of `process.versions` that are interfaces or data, not libraries. */
const notLibraries = new Set(["node", "modules", "napi", "cldr", "tz", "unicode"]);

/** The Node that runs this script, which is the shipped one, and the npm package that it comes from. */
export function nodeComponents(machine: Architecture): Component[] {
  const source = npmComponent(`node_modules/node-linux-${machine.node}`);
  const { node } = process.versions;
  if (source.version !== node) throw new Error(`Cannot release with Node ${node}: expected ${source.version}`);
  const libraries = Object.entries(process.versions).filter(([name, version]) => version && !notLibraries.has(name));
  const runtime: Component = {
    ...genericComponent("node", node),
    type: "platform",
    cpe: `cpe:2.3:a:nodejs:node.js:${node}:*:*:*:*:*:*:*`,
    licenses: [{ expression: "MIT" }],
    components: libraries.map(([name, version]) => genericComponent(name, version!)),
  };
  return [runtime, source];
}

/** The libraries in classic-level.node, with the versions that the sources in its package declare. */
export function levelDbComponents(): Component[] {
  const sources = join(root, "node_modules/classic-level/deps");
  const header = readFileSync(join(sources, "snappy/linux/snappy-stubs-public.h"), "utf8");
  const versions = {
    leveldb: /^leveldb-([\d.]+)$/m.exec(readdirSync(join(sources, "leveldb")).join("\n"))?.[1],
    snappy: header.match(/(?<=^#define SNAPPY_(?:MAJOR|MINOR|PATCHLEVEL) )\d+/gm)?.join("."),
  };
  return Object.entries(versions).map(([name, version]) => {
    if (version === undefined) throw new Error(`Cannot find the version of ${name} in ${sources}`);
    return { ...genericComponent(name, version), licenses: [{ expression: "BSD-3-Clause" }] };
  });
}

export function debianComponent({ name, version, control }: Omit<DebianPackage, "directory">): Component {
  const field = (key: string) => new RegExp(`^${key}: (\\S+)`, "m").exec(control)?.[1];
  // Debian publishes advisories by source package, which scanners read from `upstream`.
  const source = field("Source") === undefined ? "" : `&upstream=${field("Source")}`;
  const id = `${encodeURIComponent(name)}@${encodeURIComponent(version)}`;
  const purl = `pkg:deb/debian/${id}?arch=${field("Architecture")}&distro=${debianRelease}${source}`;
  return { "bom-ref": purl, type: "library", name, version, purl };
}
