// The main file of each program, etcd.js and so on: runs the code beside it. Node's own cache holds the bytecode of
// what runs while a file is loaded; compiling the functions that are called later would take a third of a start. So
// save-bytecode.mjs saves that of a whole run.
const { isAscii } = require("node:buffer");
const { channel } = require("node:diagnostics_channel");
const { readFileSync } = require("node:fs");
const { join, parse } = require("node:path");
const vm = require("node:vm");

const { name } = parse(__filename);
const filename = join(__dirname, `${name}.code`);

function savedBytecode() {
  try {
    return readFileSync(join(__dirname, "compile-cache", `${name}-${process.version}`));
  } catch {
    return undefined;
  }
}

// The build escapes characters beyond ASCII, but not in regular expressions. latin1 is decoded faster.
const bytes = readFileSync(filename);
const code = bytes.toString(isAscii(bytes) ? "latin1" : "utf8");
const parameters = "exports, require, module, __filename, __dirname";
const script = new vm.Script(`(function (${parameters}) {${code}\n})`, {
  filename,
  cachedData: savedBytecode(),
  importModuleDynamically: vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
});
channel("etcd:script").publish({ filename, script });
script.runInThisContext()(exports, require, module, filename, __dirname);
