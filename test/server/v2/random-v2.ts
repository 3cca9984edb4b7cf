// Random requests to the v2 API, for few keys, so that they interact. Indexes are relative to that of the store when
// the request is sent.
import { fc } from "../../../src/platform/base/testing/fast-check.ts";
import type { V2Request } from "./v2-client.ts";

/** @param index - of both stores */
export type BuildV2 = (index: number) => V2Request;

const often = <T>(usual: T, other: fc.Arbitrary<T>, weight = 6) =>
  fc.oneof({ weight, arbitrary: fc.constant(usual) }, { weight: 1, arbitrary: other });

const names = ["a", "b", "ab", "_a", "%C3%A9", "c%20d", "e%3Cf", "%00"];
const key = fc
  .array(fc.constantFrom(...names), { minLength: 0, maxLength: 3 })
  .map((parts) => parts.map((part) => `/${part}`).join(""));

const path = fc.oneof(
  { weight: 30, arbitrary: key },
  { weight: 1, arbitrary: key.map((one) => `${one}/`) },
  { weight: 1, arbitrary: fc.constantFrom("//a", "/a/../b", "/./a/", "/a%2Fb", "/%2e%2e/x", "/a//b?x=1") },
);

const value = fc.constantFrom("", "1", "2", "two+words", "%3Cb%3E", "%FF", "%E2%82%AC", "a=b", '"\\');

type Field = fc.Arbitrary<Build>;
/** Fields of a form; "" for none. */
type Build = (index: number) => string;

const none: Build = () => "";
const fixed =
  (text: string): Build =>
  () =>
    text;
const flag = (name: string, weight = 6): Field =>
  often(
    none,
    fc.constantFrom("true", "false", "1", "T", "", "maybe").map((text) => fixed(`${name}=${text}`)),
    weight,
  );
const index = (name: string, weight = 6): Field =>
  often<Build>(
    none,
    fc.oneof(
      {
        weight: 9,
        arbitrary: fc.nat(12).map(
          (back): Build =>
            (at) =>
              `${name}=${at - back}`,
        ),
      },
      { weight: 1, arbitrary: fc.constantFrom("0", "x", "-1", "").map((text) => fixed(`${name}=${text}`)) },
    ),
    weight,
  );
const text = (name: string, weight: number, values: fc.Arbitrary<string> = value): Field =>
  often<Build>(
    none,
    values.map((one) => fixed(`${name}=${one}`)),
    weight,
  );

/** Long enough that nothing expires meanwhile. */
const ttl = text("ttl", 6, fc.constantFrom("1000", "2000", "", "x", "-1"));

const writeFields: readonly Field[] = [
  value.map((one) => fixed(`value=${one}`)),
  ttl,
  flag("dir"),
  flag("prevExist", 3),
  flag("refresh", 12),
  flag("noValueOnSuccess", 12),
  text("prevValue", 8),
  index("prevIndex", 8),
  flag("recursive", 20),
];
const deleteFields = [flag("dir", 2), flag("recursive", 2), text("prevValue", 8), index("prevIndex", 8)];
const readFields = [flag("recursive", 2), flag("sorted", 2), flag("quorum", 5), flag("stream", 20)];

const formOf = (fields: readonly Field[]) =>
  fc.tuple(...fields).map(
    (builds) => (at: number) =>
      builds
        .map((build) => build(at))
        .filter((field) => field !== "")
        .join("&"),
  );

const write = fc
  .record({
    method: fc.constantFrom("PUT", "PUT", "PUT", "POST"),
    path,
    form: formOf(writeFields),
    isInQuery: fc.nat(9).map((n) => n === 0),
  })
  .map(
    ({ method, path, form, isInQuery }): BuildV2 =>
      (at) => {
        const body = form(at);
        const join = path.includes("?") ? "&" : "?";
        return isInQuery
          ? { method, path: `/v2/keys${path}${join}${body}` }
          : { method, path: `/v2/keys${path}`, body };
      },
  );

const withQuery = (method: fc.Arbitrary<string>, fields: readonly Field[]) =>
  fc.record({ method, path, form: formOf(fields) }).map(
    ({ method, path, form }): BuildV2 =>
      (at) => {
        const join = path.includes("?") ? "&" : "?";
        return { method, path: `/v2/keys${path}${join}${form(at)}` };
      },
  );

/** A wait that the next write ends, if nothing has happened since. */
const wait = fc.nat(30).map(
  (back): BuildV2 =>
    (at) => ({ method: "GET", path: `/v2/keys?wait=true&recursive=true&waitIndex=${at - back}` }),
);

/** Invalid forms. */
const broken = fc
  .record({
    method: fc.constantFrom("PUT", "GET", "PATCH", "DELETE"),
    body: fc.constantFrom("value=%zz", "a;b", "value=1;", "%", "&&=&", "value"),
    type: fc.constantFrom("application/x-www-form-urlencoded", "application/json", "text/plain; x=1"),
  })
  .map(
    ({ method, body, type }): BuildV2 =>
      () => ({
        method,
        path: method === "PUT" ? "/v2/keys/a" : `/v2/keys/a?${body}`,
        ...(method === "PUT" && { body, headers: { "Content-Type": type } }),
      }),
  );

export const randomWrite: fc.Arbitrary<BuildV2> = fc.oneof(
  { weight: 4, arbitrary: write },
  { weight: 1, arbitrary: withQuery(fc.constant("DELETE"), deleteFields) },
);

export const randomV2: fc.Arbitrary<BuildV2> = fc.oneof(
  { weight: 12, arbitrary: randomWrite },
  { weight: 5, arbitrary: withQuery(fc.constantFrom("GET", "GET", "HEAD"), readFields) },
  { weight: 2, arbitrary: wait },
  { weight: 1, arbitrary: broken },
);
