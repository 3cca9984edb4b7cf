// `fill-compile-cache.mjs <file>...`: compiles these test files and all that they import, without running them.
// Otherwise the process of each file would load Node's type stripper, which takes longer than most unit tests.
import { globSync } from "node:fs";
import { pathToFileURL } from "node:url";

/** Also the sources that are loaded only when they are needed. The console's page runs in browsers. */
const exclude = ["**/*.test.ts", "src/console/page/**"];
const files = [...process.argv.slice(2), ...globSync("src/**/*.ts", { exclude })];
const imports = files.map((file) => `import "${pathToFileURL(file)}";`);
// A missing export is found after all modules are compiled and before any of them runs.
const source = `import { missing } from "node:os";${imports.join("")}`;
// A file with a real error reports it when it runs.
await import(`data:text/javascript,${encodeURIComponent(source)}`).catch(() => undefined);
