// Loaded into a member with --import. Reads fail as the file `READ-ERRORS` in its data directory says:
// {"inodes":[1],"errno":5,"once":false}. With `once`, the first failure removes that file.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const rulePath = `${process.argv[process.argv.indexOf("--data-dir") + 1]}/READ-ERRORS`;

function findError(stats) {
  let rule;
  try {
    rule = JSON.parse(fs.readFileSync(rulePath, "utf8"));
  } catch {
    return undefined;
  }
  if (!rule.inodes.includes(stats?.ino)) return undefined;
  if (rule.once) fs.rmSync(rulePath);
  const code = `Unknown system error -${rule.errno}`;
  return Object.assign(new Error(`${code}, read`), { code, errno: -rule.errno });
}

const { read } = fs;
const { readFile } = fs.promises;
fs.read = new Proxy(read, {
  apply(_, self, args) {
    const error = findError(fs.fstatSync(args[0]));
    return error ? process.nextTick(args.at(-1), error) : read.apply(self, args);
  },
});
fs.promises.readFile = (path, options) => {
  const error = findError(fs.statSync(path, { throwIfNoEntry: false }));
  return error ? Promise.reject(error) : readFile(path, options);
};
syncBuiltinESMExports();

// Without node:ffi, no read takes the short cut through the page cache.
const { getBuiltinModule } = process;
process.getBuiltinModule = (name) => (name === "node:ffi" ? undefined : getBuiltinModule(name));
