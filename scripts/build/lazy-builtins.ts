// Modules of Node that most starts do not need: each is loaded when the first of its exports is used, not where it is
// imported. `node:tls` alone takes 25 ms of CPU time, as Node also reads all bundled root CAs then.
import type { Plugin } from "esbuild";

const namespace = "lazy-builtins";
const lazy =
  /^(?:node:)?(child_process|dgram|dns\/promises|http2|https|inspector\/promises|readline\/promises|sqlite|tls|worker_threads)$/;

function contentsOf(name: string): string {
  const names = Object.keys(process.getBuiltinModule(`node:${name}`) as object);
  return `const names = ${JSON.stringify(names)};
for (const name of names) {
  const get = () => {
    const value = process.getBuiltinModule(${JSON.stringify(`node:${name}`)})[name];
    Object.defineProperty(exports, name, { value });
    return value;
  };
  Object.defineProperty(exports, name, { get, enumerable: true, configurable: true });
}`;
}

export const lazyBuiltins: Plugin = {
  name: namespace,
  setup({ onLoad, onResolve }) {
    onResolve({ filter: lazy }, ({ path }) => ({ path: lazy.exec(path)![1]!, namespace }));
    onLoad({ filter: /.*/, namespace }, ({ path }) => ({ contents: contentsOf(path), loader: "js" }));
  },
};
