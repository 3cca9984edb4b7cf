// Every link in the repository's Markdown leads somewhere. Links to other sites are checked for their form only: tests
// do not depend on the internet.
// @reads tree
import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { type Page, parsePage } from "./markdown.ts";

const root = join(import.meta.dirname, "../..");

function find(patterns: string[]): string[] {
  return globSync(patterns, { cwd: root, exclude: ["**/node_modules/**", "**/testdata/**"] });
}

const read = (path: string): string => readFileSync(join(root, path), "utf8");
const paths = find(["*.md", "{docs,examples,packaging,test}/**/*.md"]);
const pages = new Map(paths.map((path) => [path, parsePage(read(path))]));

/** @returns what is wrong with a link on the page at `from` */
function checkLink(link: string, from: string): string | undefined {
  if (/^[a-z]+:/.test(link)) return URL.parse(link)?.protocol === "https:" ? undefined : "not an https URL";
  const [file, anchor] = link.split("#");
  const target = file === "" ? from : join(dirname(from), file!);
  if (target.startsWith("..") || !existsSync(join(root, target))) return "no such file";
  if (anchor !== undefined && !pages.get(target)?.anchors.includes(anchor)) return "no such heading";
  return undefined;
}

function findBroken(from: string, { links }: Pick<Page, "links">): string[] {
  return links.flatMap((link) => {
    const error = checkLink(link, from);
    return error === undefined ? [] : [`${from}: ${link}: ${error}`];
  });
}

test("broken links are found, also in tables and images, but not in code", () => {
  const text = "[a](gone.md) `[b](code.md)` ![c](gone.png) [d](#licence)\n\n| e |\n|---|\n| [f](README.md#gone) |\n";
  assert.deepEqual(findBroken("README.md", parsePage(text)), [
    "README.md: gone.md: no such file",
    "README.md: gone.png: no such file",
    "README.md: README.md#gone: no such heading",
  ]);
});

test("every link leads to a file, and to a heading in it", () => {
  assert.deepEqual(
    [...pages].flatMap(([path, page]) => findBroken(path, page)),
    [],
  );
});

test("every page that code or settings name exists", () => {
  const files = find(["{src,scripts,bench,test,examples}/**/*.ts", "{etc,systemd}/*", "packaging/*/*.{yaml,yml,in}"]);
  const broken = files.flatMap((path) => {
    const text = read(path).replaceAll(/(?<=manual's )(?=[\w-]+\/)/g, "docs/");
    const named = text.match(/(?<![\w/])docs\/[\w/-]+\.md(#[\w-]+)?/g) ?? [];
    return named.filter((link) => checkLink(link, "README.md") !== undefined).map((link) => `${path}: ${link}`);
  });
  assert.deepEqual(broken, []);
});

test("an index lists every page of the manual", () => {
  const indexes = ["docs/README.md", "docs/internals/decisions/README.md"];
  const listed = indexes.flatMap((index) => pages.get(index)!.links.map((link) => join(dirname(index), link)));
  assert.deepEqual(
    paths.filter((path) => path.startsWith("docs/") && path !== indexes[0] && !listed.includes(path)),
    [],
  );
});

test("the pages that released programs name are still there", () => {
  const names = ["container", "enable-tls", "migrate", "root-password", "tls", "upgrade", "users"];
  assert.deepEqual(
    names.filter((name) => !pages.has(`docs/how-to/${name}.md`)),
    [],
  );
});
