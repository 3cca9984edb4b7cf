import type { Mutant } from "./mutant.ts";

export const compactsDifferently: Mutant = {
  name: "one member compacts at another revision than the others",
  file: "src/store/apply/requests.ts",
  find: "({ store }: ReplicatedState, request: etcdserverpb.CompactionRequest) =>\n      store.compact(clampToNumber(request.revision)),",
  replace:
    "({ store, lessor }: ReplicatedState, request: etcdserverpb.CompactionRequest) => {\n      const revision = clampToNumber(request.revision);\n      store.compact(lessor.isPrimary && revision > store.compactRevision + 1 ? revision - 1 : revision);\n    },",
  seeds: 20,
};
