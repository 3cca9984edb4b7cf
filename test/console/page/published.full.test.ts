// Goal: the console works in a browser over HTTPS, and behind a reverse proxy that adds TLS and a path prefix.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { type IncomingMessage, request } from "node:http";
import { createServer } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { type TestContext, test } from "node:test";
import type { Page } from "playwright-core";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startConsole } from "../backend/console-program.ts";
import { missingBrowser, startBrowser } from "./browser.ts";
import { putAll, startMember } from "./served-page.ts";

const password = "correct horse battery";
const prefix = "/tools/etcd";

async function setUp(t: TestContext, memberArgs: readonly string[] = []) {
  const directory = await temporaryDirectory(t);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const files = await ca.issue("console", { dns: ["console.test"] });
  const passwordFile = join(directory, "password");
  await writeFile(passwordFile, password);
  const member = await startMember(memberArgs);
  t.after(() => member.stop());
  await putAll(member.endpoint, [["/app/mode", "before"]]);
  const { context, stop } = await startBrowser({ testHost: "127.0.0.1", trustsAnyCertificate: true });
  t.after(stop);
  const args = ["--endpoints", member.endpoint, "--password-file", passwordFile, "--host-names", "console.test"];
  return { files, member, args, page: await context.newPage() };
}

/** Serves `target` below `prefix` with TLS, and nothing else. It keeps the `Host` header, as the manual demands. */
async function startProxy(t: TestContext, target: URL, files: { cert: string; key: string }): Promise<string> {
  const findPath = ({ url = "" }: IncomingMessage) =>
    url.startsWith(`${prefix}/`) ? url.slice(prefix.length) : "/none";
  const server = createServer({ cert: await readFile(files.cert), key: await readFile(files.key) }, (from, to) => {
    const { method, headers } = from;
    const forwarded = request(target, { method, headers, path: findPath(from) }, (response) => {
      // The page cancels the requests of a section that it leaves.
      if (to.destroyed) response.destroy();
      else pipeline(response, to.writeHead(response.statusCode!, response.headers), () => {});
    });
    pipeline(from, forwarded, () => {});
    forwarded.on("error", () => to.destroy());
  });
  server.on("upgrade", (from, socket) => {
    const backend = connect(Number(target.port), target.hostname);
    const fields = Object.entries(from.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    backend.write(`GET ${findPath(from)} HTTP/1.1\r\n${fields.join("")}\r\n`);
    pipeline(socket, backend, socket, () => {});
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `https://console.test:${(server.address() as AddressInfo).port}${prefix}/console`;
}

async function enterPassword(page: Page): Promise<void> {
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Continue" }).click();
}

/** Uses the API, the editor's separate script, a websocket and the host's own queries. */
async function useEverything(page: Page, endpoint: string): Promise<void> {
  const failed: string[] = [];
  page.on("pageerror", (error) => failed.push(String(error)));
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  await page.getByRole("treeitem", { name: "/app/" }).click();
  await page.getByRole("treeitem", { name: "mode" }).click();
  await button("Edit").click();
  await page.locator(".cm-content").fill("after");
  await button("Review change").click();
  await button("Save").click();
  await page.getByText("Saved.").waitFor();
  await page.getByRole("link", { name: "Changes" }).click();
  await page.getByText("Watching:").waitFor();
  await putAll(endpoint, [["/app/seen", ""]]);
  await page.getByRole("row", { name: "/app/seen" }).waitFor();
  await page.getByRole("link", { name: "Cluster" }).click();
  await page.getByRole("row", { name: /leader/ }).waitFor();
  assert.deepEqual(failed, []);
}

test("etcdctl serves the console over HTTPS", async (t) => {
  if (missingBrowser !== undefined) return skipOutsideCi(t, missingBrowser);
  const { files, member, args, page } = await setUp(t);
  const served = await startConsole([...args, "--cert-file", files.cert, "--key-file", files.key]);
  t.after(served.interrupt);
  await page.goto(`https://console.test:${new URL(served.page.url).port}/`);
  await enterPassword(page);
  await useEverything(page, member.endpoint);
});

test("etcdctl's console works below a path prefix", async (t) => {
  if (missingBrowser !== undefined) return skipOutsideCi(t, missingBrowser);
  const { files, member, args, page } = await setUp(t);
  const served = await startConsole(args);
  t.after(served.interrupt);
  await page.goto(await startProxy(t, new URL(served.page.url), files));
  await enterPassword(page);
  await useEverything(page, member.endpoint);
  assert.equal(new URL(page.url()).pathname, `${prefix}/console/`);
});

test("a member's console works below a path prefix", async (t) => {
  if (missingBrowser !== undefined) return skipOutsideCi(t, missingBrowser);
  const { files, member, page } = await setUp(t, ["--console", "--host-whitelist", "*"]);
  await page.goto(await startProxy(t, new URL(`http://${member.endpoint}`), files));
  await useEverything(page, member.endpoint);
});
