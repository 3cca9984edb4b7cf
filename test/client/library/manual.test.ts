// The examples in docs/reference/client.md compile, run, and print what the comments beside them say.
// @reads docs/reference/client.md
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { freeAddress } from "../../support/addresses.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const root = join(import.meta.dirname, "../../..");

/** Needs files and machines that the reader has; it is only compiled. */
const isOnlyCompiled = (example: string) => example.includes("etcd-1.example");

interface Program {
  readonly text: string;
  /** The lines that it says it prints. */
  readonly printed: readonly string[];
}

/** All examples as one program. Each has its own scope, except the first, whose names are shared. */
function programOf(page: string): Program {
  const examples = [...page.matchAll(/^```ts\n(.*?)^```$/gms)].map(([, code]) => code!);
  const imports = examples.flatMap((example) => example.match(/^import .*$/gm) ?? []);
  const [first = "", ...others] = examples.map((example) => example.replace(/^import .*$/gm, ""));
  const blocks = others.map((example) => (isOnlyCompiled(example) ? `async () => {\n${example}};` : `{\n${example}}`));
  const printed = examples.join("").matchAll(/console\.log\(.*\); \/\/ (.*)$|^\/\/ (colours\/.*)$/gm);
  return {
    text: [...imports, first, ...blocks, "await client.close();\n"].join("\n"),
    printed: [...printed].map(([, beside, below]) => (beside ?? below)!),
  };
}

test("the examples of the manual", async (t) => {
  const own = { client: await freeAddress(), peer: await freeAddress() };
  const server = await TestServer.start("appliance", [], { listen: own, advertised: own });
  t.after(() => server.stop());
  const page = await readFile(join(root, "docs/reference/client.md"), "utf8");
  const { printed, text } = programOf(page);
  assert.ok(printed.length > 8);
  const directory = await temporaryDirectory(t);
  const file = join(directory, "examples.mts");
  await writeFile(file, text.replaceAll("http://localhost:2379", `http://${server.endpoint}`));
  const settings = {
    extends: join(root, "tsconfig.json"),
    compilerOptions: {
      noUnusedLocals: false,
      typeRoots: [join(root, "node_modules/@types")],
      paths: {
        "etcd-appliance-client": [join(root, "src/client/library/index.ts")],
        "etcd-appliance/client": [join(root, "src/client/library/index.ts")],
        "etcd-appliance/testing": [join(root, "src/client/test-member/index.ts")],
      },
    },
    include: [file],
  };
  await writeFile(join(directory, "tsconfig.json"), JSON.stringify(settings));
  const node = (...args: string[]) => promisify(execFile)(process.execPath, args);
  await node(join(root, "node_modules/typescript/bin/tsc"), "--project", directory);
  const hooks = join(import.meta.dirname, "resolve-source.ts");
  const { stdout } = await node("--import", hooks, file);
  assert.deepEqual(stdout.trim().split("\n"), printed);
});
