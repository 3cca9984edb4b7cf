/**
 * An error in a client's JSON. `message` is the text of Go's encoding/json or protojson, as upstream etcd returns it.
 */
export class JsonError extends Error {
  override readonly name = "JsonError";
}
