// A bucket in memory that stores each name once, at the address in the first argument. It checks no signatures.
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";

const objects = new Map();

createServer(async (request, response) => {
  const body = await buffer(request);
  const key = new URL(request.url, "http://any").pathname.replace(/^\/[^/]+\//, "");
  if (key === "") {
    const contents = [...objects].map(
      ([name, { length }]) => `<Contents><Key>${name}</Key><Size>${length}</Size></Contents>`,
    );
    return response.end(`<ListBucketResult>${contents.join("")}</ListBucketResult>`);
  }
  if (request.method === "GET") return response.writeHead(objects.has(key) ? 200 : 404).end(objects.get(key));
  if (objects.has(key)) return response.writeHead(403).end();
  objects.set(key, body);
  console.log(key);
  response.end();
}).listen(80, process.argv[2], () => console.log("listening"));
