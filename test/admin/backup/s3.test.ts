// The rules of AWS's SDKs, with a server that sends prepared responses.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { S3Store } from "../../../src/admin/backup/s3.ts";
import { hostInRegion } from "../../../src/admin/backup/s3-response.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

type Reply = (response: ServerResponse) => void;

function failure(status: number, code: string, { headers = {}, xml = "" } = {}): Reply {
  return (response) => response.writeHead(status, headers).end(`<Error><Code>${code}</Code>${xml}</Error>`);
}

/** After the replies, every request succeeds. */
async function storeWith(t: TestContext, ...replies: Reply[]) {
  const seen: IncomingMessage["headers"][] = [];
  const server = createServer((request, response) => {
    seen.push(request.headers);
    request
      .resume()
      .on("end", () => (replies.shift() ?? ((last) => last.end("<ListBucketResult></ListBucketResult>")))(response));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket`);
  const credentials = { accessKey: "A", secretKey: "s", sessionToken: undefined };
  const store = new S3Store({ url, region: "us-east-1", isVirtualHost: false, trust: undefined, credentials });
  const path = join(await temporaryDirectory(t), "file");
  await writeFile(path, "data");
  return { store, seen, path };
}

test("uploads have a checksum, and no request signs its length", async (t) => {
  const { store, seen, path } = await storeWith(t);
  await store.put(path, "name");
  await store.scan({}, () => true);
  assert.equal(seen[0]!["content-md5"], createHash("md5").update("data").digest("base64"));
  assert.equal(seen[0]!["content-length"], "4");
  for (const { authorization } of seen) assert.doesNotMatch(authorization!, /content-length/);
});

test("requests follow the bucket to its region, and the server's clock", async (t) => {
  const { store, seen } = await storeWith(
    t,
    failure(301, "PermanentRedirect", { headers: { "x-amz-bucket-region": "eu-west-1" } }),
    failure(400, "AuthorizationHeaderMalformed", { xml: "<Region>eu-west-2</Region>" }),
    failure(403, "RequestTimeTooSkewed", { headers: { date: "Wed, 15 Jun 2005 12:00:00 GMT" } }),
  );
  await store.scan({}, () => true);
  await store.scan({}, () => true);
  const scopes = seen.map(({ authorization }) => authorization!.split("/").slice(1, 3));
  assert.equal(scopes[1]![1], "eu-west-1");
  assert.deepEqual(scopes.slice(3), Array(2).fill(["20050615", "eu-west-2"]));
  for (const host of ["s3.amazonaws.com", "s3.us-east-1.amazonaws.com", "s3-us-west-2.amazonaws.com"]) {
    assert.equal(hostInRegion(host, "eu-west-1"), "s3.eu-west-1.amazonaws.com");
  }
  assert.equal(hostInRegion("s3.dualstack.us-east-1.amazonaws.com", "eu-1"), "s3.dualstack.eu-1.amazonaws.com");
  assert.equal(hostInRegion("s3.example.com", "eu-west-1"), "s3.example.com");
});

test("transient errors are retried whatever their status, and others are not", async (t) => {
  const replies = [failure(400, "RequestTimeout"), failure(200, "InternalError"), failure(403, "AccessDenied")];
  const { store, seen, path } = await storeWith(t, ...replies);
  await assert.rejects(store.put(path, "name"), /AccessDenied/);
  assert.equal(seen.filter((headers) => "content-md5" in headers).length, 3);
});

test("a download that breaks off is repeated, and may come without a length", async (t) => {
  const { store, path } = await storeWith(
    t,
    (response) => response.writeHead(200, { "content-length": 10 }).write("half", () => response.destroy()),
    (response) => response.writeHead(200).write("who", () => response.end("le")),
  );
  await store.get("name", path);
  assert.equal(await readFile(path, "utf8"), "whole");
});

test("a truncated list that cannot be continued is an error", async (t) => {
  const { store } = await storeWith(t, (response) =>
    response.end("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"),
  );
  await assert.rejects(
    store.scan({}, () => true),
    /truncated without a new continuation token/,
  );
});

test("a response that is not a whole listing is not taken for an empty bucket", async (t) => {
  for (const body of ["", "<html></html>", "<ListAllMyBucketsResult/>", "<ListBucketResult><Contents>"]) {
    const { store } = await storeWith(t, (response) => response.end(body));
    await assert.rejects(
      store.scan({}, () => true),
      /not the listing of a bucket/,
    );
  }
});
