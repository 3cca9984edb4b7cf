import type { Metadata } from "../../../src/client/light/index.ts";
import { services } from "../../../src/wire/protobuf/index.ts";
import type { SimulatedConnection } from "./connection.ts";
import type { World } from "./world.ts";

const { Range } = services["etcdserverpb.KV"];

/** Checks that no read on a connection has an older revision than an earlier one. */
export class OrderedReader {
  readonly connection: SimulatedConnection;
  readonly #world: World;
  readonly #name: string;
  #revision = 0;

  constructor(world: World, connection: SimulatedConnection, name: string) {
    this.connection = connection;
    this.#world = world;
    this.#name = name;
  }

  /** @throws {ClientError} */
  async read({ serializable, metadata }: { readonly serializable: boolean; readonly metadata?: Metadata }) {
    const request = Range.request.create({ key: Buffer.from("common"), serializable });
    const header = (await this.connection.unary(Range, request, metadata)).header!;
    const detail = `${this.#name}: ${header.revision} after ${this.#revision}`;
    this.#world.check(header.revision >= this.#revision, "reads do not go back", detail);
    this.#revision = header.revision;
    return header;
  }
}
