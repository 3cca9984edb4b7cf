// The files of the page, as a build wrote them. They hold no data, so everybody may read them.
import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { extname, join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { type HttpRequest, type HttpResponse, methodNotAllowed, notFound } from "../../wire/http/index.ts";
import { pageDirectory } from "./page-directory.ts";

interface PageFile {
  readonly bytes: Buffer;
  readonly type: string;
  readonly tag: string;
  /** Whether the file name contains a content hash, which lets browsers cache the file as immutable. */
  readonly isHashed: boolean;
  /** Compressed on first use. */
  packed?: Promise<Buffer>;
}

const types: Readonly<Record<string, string>> = {
  ".css": "text/css; charset=utf-8",
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".svg": "image/svg+xml",
};

/** The page loads nothing from other origins, runs no inline scripts, and cannot be framed. */
export const pageHeaders = {
  "Content-Security-Policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; " +
    "frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  "Referrer-Policy": "no-referrer",
  "X-Content-Type-Options": "nosniff",
} as const;

const pack = promisify(gzip);

export class PageFiles {
  readonly #files: ReadonlyMap<string, PageFile>;

  private constructor(files: ReadonlyMap<string, PageFile>) {
    this.#files = files;
  }

  /** Reads the page that comes with this program. @throws {Error} */
  static async readOwn(): Promise<PageFiles> {
    const sea = process.getBuiltinModule("node:sea");
    if (!sea.isSea()) return PageFiles.read(await pageDirectory());
    const names = sea.getAssetKeys().flatMap((key) => /^console\/(.+)/.exec(key)?.[1] ?? []);
    return PageFiles.#collect(names, async (name) => Buffer.from(sea.getAsset(`console/${name}`)));
  }

  /** Reads all files of a directory. @throws the system's error */
  static async read(directory: string): Promise<PageFiles> {
    return PageFiles.#collect(await readdir(directory), (name) => readFile(join(directory, name)));
  }

  static async #collect(all: readonly string[], read: (name: string) => Promise<Buffer>): Promise<PageFiles> {
    const names = all.filter((name) => extname(name) in types);
    const files = names.map(async (name) => {
      const bytes = await read(name);
      const tag = `"${createHash("sha256").update(bytes).digest("base64url").slice(0, 22)}"`;
      const isHashed = /-[0-9A-Z]{8}\.js$/.test(name);
      return [name, { bytes, tag, isHashed, type: types[extname(name)]! }] as const;
    });
    return new PageFiles(new Map(await Promise.all(files)));
  }

  /** @param name - the path relative to /console/, which is empty for index.html */
  async serve(name: string, { method, headers }: HttpRequest): Promise<HttpResponse> {
    const file = this.#files.get(name === "" ? "index.html" : name);
    if (file === undefined) return notFound;
    if (method !== "GET" && method !== "HEAD") return methodNotAllowed("GET");
    const known = {
      ...pageHeaders,
      "Cache-Control": file.isHashed ? "public, max-age=31536000, immutable" : "no-cache",
      ETag: file.tag,
      Vary: "Accept-Encoding",
    };
    if (headers.get("if-none-match")?.includes(file.tag)) {
      return { status: 304, headers: known, body: "" };
    }
    const typed = { ...known, "Content-Type": file.type };
    if (!/\bgzip\b/.test(headers.get("accept-encoding") ?? "")) {
      return { status: 200, headers: typed, body: file.bytes };
    }
    file.packed ??= pack(file.bytes, { level: 9 });
    const body = await file.packed;
    return { status: 200, headers: { ...typed, "Content-Encoding": "gzip" }, body };
  }
}
