// Loaded before a program (`APPLIANCE_NODE_OPTIONS=--import=<this file> etcd`), it saves V8's bytecode of all functions
// that the program has run, for its next starts: see start-program.cjs. Further runs add what they need. Without
// arguments, etcd starts a member without data until it serves. Nobody can connect to it, and nothing is left behind.
import { subscribe } from "node:diagnostics_channel";
import { closeSync, fsyncSync, mkdirSync, mkdtempSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";

const isBrief = process.argv.length === 2;
/** File name to script, until it is saved. */
const unsaved = new Map();

subscribe("etcd:script", ({ filename, script }) => unsaved.set(filename, script));

function save() {
  for (const [filename, script] of unsaved) write(filename, script.createCachedData());
  unsaved.clear();
}

/** Errors are ignored, such as a read-only directory: programs also start without the cache. */
function write(filename, bytecode) {
  const directory = join(dirname(filename), "compile-cache");
  const file = join(directory, `${basename(filename, ".code")}-${process.version}`);
  const unfinished = `${file}.${process.pid}`;
  try {
    mkdirSync(directory, { recursive: true });
    writeFileSync(unfinished, bytecode, { flush: true });
    renameSync(unfinished, file);
    const descriptor = openSync(directory);
    fsyncSync(descriptor);
    closeSync(descriptor);
  } catch {}
}

process.on("exit", save);

// A member may be killed, or change V8's flags under load. V8 would reject bytecode that is saved under other flags.
subscribe("etcd:ready", () => {
  save();
  if (isBrief) process.exit();
});

if (isBrief) {
  const directory = mkdtempSync(join(tmpdir(), "etcd-bytecode-"));
  process.on("exit", () => rmSync(directory, { recursive: true, force: true }));
  const nobody = "http://localhost:0";
  process.argv.push(
    "--data-dir",
    join(directory, "data"),
    "--log-outputs",
    "/dev/null",
    "--listen-client-urls",
    `unix://${join(directory, "clients")}`,
    "--listen-peer-urls",
    `unix://${join(directory, "peers")}`,
    "--advertise-client-urls",
    nobody,
    "--initial-advertise-peer-urls",
    nobody,
    "--initial-cluster",
    `default=${nobody}`,
  );
}
