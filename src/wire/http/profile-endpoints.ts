// Profiles below /debug/pprof/, at the paths of Go's net/http/pprof.
import type { Profiler } from "../pprof/index.ts";
import { type HttpHandler, type HttpRequest, type HttpResponse, notFound, textResponse } from "./http-handler.ts";

const secondsDefault = 30;
const secondsMax = 600;

const index = `<html><head><title>/debug/pprof/</title></head><body>
<p>Open with <code>go tool pprof URL</code>:</p>
<ul>
<li><a href="profile">profile</a>: where CPU time goes, over 30 seconds or <code>?seconds=N</code></li>
<li><a href="heap">heap</a>: memory in use, by the functions that allocated it</li>
<li><a href="cmdline">cmdline</a>: the command line</li>
</ul>
</body></html>
`;

export function profileEndpoints(profiler: Pick<Profiler, "cpu" | "heap">): HttpHandler {
  return async (request) => {
    switch (request.path) {
      case "/debug/pprof/":
        return { status: 200, headers: { "Content-Type": "text/html; charset=utf-8" }, body: index };
      case "/debug/pprof/cmdline":
        return textResponse(200, process.argv.join("\0"));
      case "/debug/pprof/profile":
        return cpuProfile(profiler, request);
      case "/debug/pprof/heap":
        return file("heap", await profiler.heap());
      default:
        return notFound;
    }
  };
}

async function cpuProfile(profiler: Pick<Profiler, "cpu">, { query, onGone }: HttpRequest): Promise<HttpResponse> {
  const given = query.get("seconds");
  const seconds = given === null ? secondsDefault : Number(given);
  if (!(seconds > 0 && seconds <= secondsMax)) {
    return textResponse(400, `Cannot profile for ${given} seconds; expected 1 to ${secondsMax}\n`);
  }
  const stop = Promise.withResolvers<void>();
  const timer = setTimeout(stop.resolve, seconds * 1_000);
  onGone(() => stop.resolve());
  const profile = await profiler.cpu(stop.promise);
  clearTimeout(timer);
  if (profile !== undefined) return file("profile", profile);
  return textResponse(500, "Could not enable CPU profiling: cpu profiling already in use\n");
}

function file(name: string, body: Buffer): HttpResponse {
  return {
    status: 200,
    headers: {
      "Content-Type": "application/octet-stream",
      "Content-Disposition": `attachment; filename="${name}"`,
      "X-Content-Type-Options": "nosniff",
    },
    body,
  };
}
