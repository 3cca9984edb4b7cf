// `node scripts/console-kubernetes-fields.ts` writes the names of the fields of Kubernetes' stored objects, for the
// console, which shows such objects as YAML. They come from the .proto files of Kubernetes' Go modules (Copyright The
// Kubernetes Authors, Apache-2.0). Needs Go.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import protobuf from "protobufjs";
import type { FieldTable } from "../src/console/page/kubernetes/field-table.ts";

const version = "v0.37.4";
const modules = ["k8s.io/api", "k8s.io/apimachinery", "k8s.io/apiextensions-apiserver"];
const output = join(dirname(fileURLToPath(import.meta.url)), "../src/console/page/kubernetes/generated/fields.json");

/** Group and version as objects name them, and the package of their messages. */
const packages: Readonly<Record<string, string>> = {
  v1: "k8s.io/api/core/v1",
  "apps/v1": "k8s.io/api/apps/v1",
  "autoscaling/v2": "k8s.io/api/autoscaling/v2",
  "batch/v1": "k8s.io/api/batch/v1",
  "coordination.k8s.io/v1": "k8s.io/api/coordination/v1",
  "discovery.k8s.io/v1": "k8s.io/api/discovery/v1",
  "events.k8s.io/v1": "k8s.io/api/events/v1",
  "flowcontrol.apiserver.k8s.io/v1": "k8s.io/api/flowcontrol/v1",
  "networking.k8s.io/v1": "k8s.io/api/networking/v1",
  "node.k8s.io/v1": "k8s.io/api/node/v1",
  "policy/v1": "k8s.io/api/policy/v1",
  "rbac.authorization.k8s.io/v1": "k8s.io/api/rbac/v1",
  "scheduling.k8s.io/v1": "k8s.io/api/scheduling/v1",
  "storage.k8s.io/v1": "k8s.io/api/storage/v1",
  "apiextensions.k8s.io/v1": "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1",
};

/** Messages that Kubernetes writes in YAML as something else than their fields. */
const specialTypes = [
  "Time",
  "MicroTime",
  "Quantity",
  "IntOrString",
  "FieldsV1",
  "RawExtension",
  "JSON",
  "JSONSchemaPropsOrBool",
  "JSONSchemaPropsOrArray",
  "JSONSchemaPropsOrStringArray",
];

function fetchModules(): Map<string, string> {
  const directory = mkdtempSync(join(tmpdir(), "kubernetes-fields-"));
  try {
    writeFileSync(join(directory, "go.mod"), "module fields\n");
    return new Map(
      modules.map((module) => {
        const response = execFileSync("go", ["mod", "download", "-json", `${module}@${version}`], {
          cwd: directory,
          encoding: "utf8",
        });
        return [module, (JSON.parse(response) as { Dir: string }).Dir];
      }),
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const directories = fetchModules();

function fileOf(path: string): string {
  const module = modules.find((name) => path.startsWith(`${name}/`));
  return module === undefined ? path : directories.get(module)! + path.slice(module.length);
}

/** Fields that are inlined into their parent, as `Deployment.spec`. Only the Go sources have this information. */
function findInlineFields(): ReadonlySet<string> {
  const found = new Set<string>();
  for (const path of Object.values(packages)) {
    let struct = "";
    for (const line of readFileSync(fileOf(`${path}/types.go`), "utf8").split("\n")) {
      struct = /^type (\w+) struct/.exec(line)?.[1] ?? struct;
      const field = /json:"(?:,inline)?" protobuf:"[^"]*name=(\w+)/.exec(line)?.[1];
      if (field !== undefined) found.add(`${struct}.${field}`);
    }
  }
  return found;
}

function loadMessages(): protobuf.Root {
  const root = new protobuf.Root();
  root.resolvePath = (_from, path) => fileOf(path);
  root.loadSync(
    Object.values(packages).map((path) => `${path}/generated.proto`),
    { keepCase: true },
  );
  root.resolveAll();
  return root;
}

const scalarCodes: Readonly<Record<string, string>> = {
  string: "s",
  bytes: "b",
  bool: "t",
  double: "d",
  int32: "i",
  int64: "i",
  uint32: "i",
};

class TableWriter {
  readonly #types: string[] = [];
  readonly #indexes = new Map<protobuf.Type, number>();
  readonly #special: Record<string, string> = {};

  indexOf(type: protobuf.Type): number {
    const known = this.#indexes.get(type);
    if (known !== undefined) return known;
    const index = this.#types.push("") - 1;
    this.#indexes.set(type, index);
    if (specialTypes.includes(type.name)) this.#special[index] = type.name;
    this.#types[index] = type.fieldsArray.map((field) => this.#fieldText(field)).join(",");
    return index;
  }

  #fieldText(field: protobuf.Field): string {
    const { resolvedType } = field;
    const code = resolvedType instanceof protobuf.Type ? this.indexOf(resolvedType) : scalarCodes[field.type];
    if (code === undefined) throw new Error(`${field.fullName} has the unknown type ${field.type}`);
    const isInline = inlineFields.has(`${field.parent?.name}.${field.name}`);
    const many = isInline ? "!" : field.map ? "%" : field.repeated ? "*" : "";
    return `${field.id}${field.name}:${many}${code}`;
  }

  finish(kinds: FieldTable["kinds"]): FieldTable {
    const source = `Kubernetes ${version}, Copyright The Kubernetes Authors, Apache-2.0`;
    return { source, kinds, special: this.#special as FieldTable["special"], types: this.#types };
  }
}

const inlineFields = findInlineFields();
const root = loadMessages();
const writer = new TableWriter();
const kinds: Record<string, number> = {};
for (const [apiVersion, path] of Object.entries(packages)) {
  const namespace = root.lookup(path.replaceAll("/", ".").replaceAll("-", "_")) as protobuf.Namespace;
  for (const type of namespace.nestedArray) {
    if (!(type instanceof protobuf.Type)) continue;
    const isObject = type.fields.metadata?.resolvedType?.name === "ObjectMeta";
    if (isObject) kinds[`${apiVersion} ${type.name}`] = writer.indexOf(type);
  }
}
writeFileSync(output, `${JSON.stringify(writer.finish(kinds))}\n`);
console.log(`${output}: ${Object.keys(kinds).length} kinds`);
