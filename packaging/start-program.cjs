// The main file of each program, etcd.js and so on: runs the code beside it. Node's own cache holds the bytecode of
// what runs while a file is loaded; compiling the functions that are called later would take a third of a start. So
// save-bytecode.mjs saves that of a whole run.
const { isAscii } = require("node:buffer");
const { channel } = require("node:diagnostics_channel");
const { readFileSync } = require("node:fs");
const { join, parse } = require("node:path");
const { setFlagsFromString } = require("node:v8");
const vm = require("node:vm");

// Scripts run get, put, del and endpoint most often, and a smaller bundle starts faster. It is used only if the command
// is certain: each argument before it must be a flag with its value.
const isKeyCommand = /^((--[\w-]+=|--(endpoints|cacert|cert|key|user)\0)[^\0]*\0)*(get|put|del|endpoint)\0/;
const { name: program } = parse(__filename);
const name = program === "etcdctl" && isKeyCommand.test(process.argv.slice(2).join("\0")) ? "etcdctl-keys" : program;
const filename = join(__dirname, `${name}.code`);

// These are `lateNodeFlags` of src/platform/base/node-flags.ts. Node has to compile each of its modules that is loaded
// after them, so those that nearly every run needs come first.
const usualModules = {
  etcd: ["fs/promises", "net", "os"],
  etcdctl: ["net", "timers/promises"],
  etcdutl: ["crypto", "fs/promises", "net", "os", "zlib"],
};
for (const module of usualModules[program] ?? []) require(`node:${module}`);
setFlagsFromString("--verify-snapshot-checksum --no-turbo-fast-api-calls");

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
