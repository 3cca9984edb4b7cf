import { consoleHandler, PageFiles } from "../../../console/index.ts";
import type { HttpHandler } from "../../../wire/http/index.ts";
import { MemberConsoleApi, type MemberConsoleDeps } from "./member-api.ts";

/**
 * Opens the console that is served at the member's client URLs.
 * @throws {Error} if the files of the page are missing
 */
export async function openConsole(deps: MemberConsoleDeps): Promise<(gateway: HttpHandler) => HttpHandler> {
  const files = await PageFiles.readOwn();
  const createApi = (gateway: HttpHandler) => new MemberConsoleApi({ ...deps, gateway, env: process.env });
  return (gateway) => consoleHandler({ files, api: createApi(gateway) });
}
