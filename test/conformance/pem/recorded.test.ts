import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { type EditedFile, listEditedFiles } from "./edited-files.ts";
import { formatCase, type Loaded, load, pemRecordingFile } from "./loaders.ts";

const recording = new Map(
  readFileSync(pemRecordingFile, "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => line.split("\t") as [string, string]),
);
const files = listEditedFiles();

/** Edits that only the appliance reads, as if the block were unchanged. docs/reference/compatibility.md lists them. */
function isTolerated({ kind, edit }: EditedFile): boolean {
  if (["a byte order mark", "UTF-16", "DER"].includes(edit)) return true;
  if (edit === "another block before") return kind === "ca" || kind === "crl";
  return edit === "text around" && kind === "crl";
}

function findUpstreamResult(file: EditedFile): Loaded {
  const loaded = JSON.parse(recording.get(formatCase(isTolerated(file) ? { ...file, edit: "unchanged" } : file))!);
  // With a CA file that has no certificate, upstream starts and rejects everybody.
  return loaded?.length === 0 ? null : (loaded as Loaded);
}

test("edited CA, certificate and key files are loaded as upstream loads them", async () => {
  assert.equal(recording.size, files.length);
  for (const file of files.filter(({ kind }) => kind !== "crl")) {
    const [loaded, upstream] = [await load(file), findUpstreamResult(file)];
    if (file.kind === "ca" && file.edit === "another label") {
      // Upstream trusts a certificate under any label.
      assert.deepEqual(loaded, { only: null, first: ["CN=two"], second: ["CN=one"] }[file.place], formatCase(file));
    } else {
      // Upstream ignores such a block in a certificate file.
      const isStricter = file.kind === "cert" && file.edit === "trust settings";
      assert.deepEqual(loaded, isStricter ? null : upstream, formatCase(file));
    }
  }
});

test("a file with one edited CRL is loaded as upstream loads it", async () => {
  for (const file of files.filter(({ kind, place }) => kind === "crl" && place === "only")) {
    assert.deepEqual(await load(file), findUpstreamResult(file), formatCase(file));
  }
});

// Upstream reads only the first CRL.
test("one of two CRLs is ignored only if it is commented out or has another label", async () => {
  for (const file of files.filter(({ kind, place }) => kind === "crl" && place !== "only")) {
    const loaded = await load(file);
    if (/^(commented out with #.*|another label|trust settings)$/.test(file.edit)) {
      assert.deepEqual(loaded, [file.place === "first" ? "B2" : "A1"], formatCase(file));
    } else if (loaded !== null || file.edit === "unchanged") {
      assert.deepEqual(loaded, ["A1", "B2"], formatCase(file));
    }
  }
});
