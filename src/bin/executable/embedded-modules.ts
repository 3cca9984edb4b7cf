// `require` for the files inside the single executable. They have the names that they have in lib/etcd of a build.

import { isAscii } from "node:buffer";
import { channel } from "node:diagnostics_channel";
import { Script } from "node:vm";
import { loadAddon } from "./load-addon.ts";

interface Module {
  exports: unknown;
}

/** @returns undefined if there is no such file */
type ReadFile = (name: string) => Buffer | undefined;

export class EmbeddedModules {
  readonly #read: ReadFile;
  /** The module cache. It is bounded because it has at most one entry for each embedded file. */
  readonly #loaded = new Map<string, Module>();

  constructor(read: ReadFile) {
    this.#read = read;
  }

  /** @returns the file's exports @throws {Error} if it is not embedded */
  load(name: string): unknown {
    const known = this.#loaded.get(name);
    if (known !== undefined) return known.exports;
    const bytes = this.#read(name);
    if (bytes === undefined) throw new Error(`Cannot find module '${name}' in ${process.execPath}`);
    const module: Module = { exports: {} };
    if (name.endsWith(".node")) loadAddon(module, { name, bytes });
    else this.#compile(name, bytes)(module.exports, this.#require, module, process.execPath, process.execPath);
    this.#loaded.set(name, module);
    return module.exports;
  }

  /** Nothing is looked up on disk: a copy of the executable may lie in a directory that others can write to. */
  readonly #require = (id: string): unknown => {
    if (id === "node:module") return { createRequire: () => this.#require };
    if (id === "sd-notify") return this.load("node_modules/sd-notify/notify.node");
    return process.getBuiltinModule(id) ?? this.load(id.replace(/^\.\//, ""));
  };

  /** Compiles a CommonJS module, with the cached bytecode that packaging/save-bytecode.mjs has written. */
  #compile(name: string, bytes: Buffer): (...args: unknown[]) => void {
    const code = bytes.toString(isAscii(bytes) ? "latin1" : "utf8");
    const cachedData = this.#read(`compile-cache/${name.replace(/\.code$/, "")}-${process.version}`);
    const source = `(function (exports, require, module, __filename, __dirname) {${code}\n})`;
    const script = new Script(source, { filename: name, cachedData });
    channel("etcd:script").publish({ filename: name, script });
    return script.runInThisContext();
  }
}
