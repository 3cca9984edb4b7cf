// Loaded before an example: the package's own names lead to its source.
import { registerHooks } from "node:module";

const sources: Readonly<Record<string, string>> = {
  "etcd-appliance-client": "../../../src/client/library/index.ts",
  "etcd-appliance/client": "../../../src/client/library/index.ts",
  "etcd-appliance/testing": "../../../src/client/test-member/index.ts",
};

registerHooks({
  resolve(specifier, context, next) {
    const source = sources[specifier];
    return next(source === undefined ? specifier : new URL(source, import.meta.url).href, context);
  },
});
