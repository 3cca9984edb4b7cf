// Confines a client, or the clients of a gRPC proxy, to the keys below a prefix.
export { type Conversion, conversionsTo } from "./conversions.ts";
export { Namespace } from "./namespace.ts";
