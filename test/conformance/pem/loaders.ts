// What upstream's loaders and the appliance's find in a file.
import assert from "node:assert/strict";
import { join } from "node:path";
import { parseIdentity, pemBlocks, readCertificates, TlsFileError } from "../../../src/platform/pem/index.ts";
import { readRevocationList } from "../../../src/platform/tls/index.ts";
import { runWithUpstreamGo } from "../upstream-go.ts";
import { type EditedFile, type LoadRequest, listEditedFiles } from "./edited-files.ts";

/** Blocks, subjects or revoked serial numbers; null if the file is rejected. */
export type Loaded = readonly string[] | null;

export function loadWithGo(requests: readonly LoadRequest[]): Loaded[] {
  const input = requests
    .map(({ kind, file, partner }) => ({ kind, file: file.toString("base64"), partner: partner?.toString("base64") }))
    .map((request) => JSON.stringify(request))
    .join("\n");
  const lines = runWithUpstreamGo(join(import.meta.dirname, "go-loaders"), input)
    .trimEnd()
    .split("\n");
  assert.equal(lines.length, requests.length);
  return lines.map((line) => JSON.parse(line) as Loaded);
}

export async function load({ kind, file: bytes, partner = Buffer.alloc(0) }: LoadRequest): Promise<Loaded> {
  const file = { setting: kind, path: "file" };
  try {
    if (kind === "blocks") return pemBlocks(bytes).map(({ label, der }) => `${label}:${der.toString("hex")}`);
    if (kind === "ca") return readCertificates(file, bytes).map(({ subject }) => subject);
    if (kind === "crl") return [...(await readRevocationList(file, bytes, async () => {})).serials.keys()];
    const [cert, key] = kind === "cert" ? [bytes, partner] : [partner, bytes];
    return parseIdentity({ file, bytes: cert }, { file, bytes: key }).chain.map(({ subject }) => subject);
  } catch (error) {
    if (error instanceof TlsFileError) return null;
    throw error;
  }
}

export const pemRecordingFile = join(import.meta.dirname, "testdata/go-loaders.txt");

export function formatCase({ kind, edit, place }: EditedFile): string {
  return `${kind}, ${place} block, ${edit}`;
}

/** One line for each file: its description, a tab, and the result as JSON. */
export async function recordGoLoaders(): Promise<string> {
  const files = listEditedFiles();
  return loadWithGo(files)
    .map((loaded, at) => `${formatCase(files[at]!)}\t${JSON.stringify(loaded)}\n`)
    .join("");
}
