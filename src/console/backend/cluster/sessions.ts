// Access control for the console of an etcdctl with its own credentials. Sessions need its password, typed or from the
// printed link. The page keeps the session in its origin's storage, and sends it in a header. A cookie would not do,
// because browsers send it to all ports of a host.
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { type Clock, sleep } from "../../../platform/base/index.ts";
import type { HttpRequest, HttpResponse } from "../../../wire/http/index.ts";
import { type ConsoleError, consoleHeader, pageHeaders, sessionParameter } from "../../index.ts";

/** Wrong passwords are rejected one at a time after this delay, to slow down guessing. */
const wrongPauseMs = 1_000;
/** Maximum number of delayed attempts. Further attempts are rejected immediately. */
const waitingMax = 100;
const formBytesMax = 4_096;

interface SessionsOptions {
  readonly password: string;
  readonly clock: Clock;
}

export class Sessions {
  readonly #options: SessionsOptions;
  readonly #session = randomBytes(32).toString("base64url");
  #lastCheck = Promise.resolve(false);
  #waiting = 0;

  constructor(options: SessionsOptions) {
    this.#options = options;
  }

  /** Websockets cannot have headers, so theirs is in the URL. */
  isAuthenticated({ headers, query }: HttpRequest): boolean {
    return isEqual(query.get(sessionParameter) ?? headers.get(consoleHeader.toLowerCase()) ?? "", this.#session);
  }

  /** Returns the response to a login, or to a request that lacks a session. The page's files need none. */
  intercept(request: HttpRequest): HttpResponse | Promise<HttpResponse> | undefined {
    const { path, query } = request;
    if (path === "/console/login" || (path === "/console/" && query.has("password"))) return this.#logIn(request);
    const isFile = /^\/console(\/(?!api\/)|$)/.test(path);
    return isFile || this.isAuthenticated(request) ? undefined : unknownVisitor;
  }

  async #logIn(request: HttpRequest): Promise<HttpResponse> {
    const isForm = request.method === "POST";
    const given = isForm ? await formPassword(request) : request.query.get("password");
    if (given === null) return form(401, "");
    if (this.#waiting >= waitingMax) return form(429, "Too many attempts. Try again later.");
    if (!(await this.#checkInTurn(given))) return form(401, "Wrong password.");
    const location = `./#${sessionParameter}=${this.#session}`;
    return { status: 303, headers: { ...pageHeaders, "Cache-Control": "no-store", Location: location }, body: "" };
  }

  /** The right password waits for its turn too. Otherwise, any guess without a prompt reply would be known as wrong. */
  #checkInTurn(given: string): Promise<boolean> {
    const { password, clock } = this.#options;
    this.#waiting += 1;
    this.#lastCheck = this.#lastCheck.then(async () => {
      const isRight = isEqual(given, password);
      if (!isRight) await sleep(clock, wrongPauseMs);
      this.#waiting -= 1;
      return isRight;
    });
    return this.#lastCheck;
  }
}

/** Constant-time comparison. */
function isEqual(given: string, wanted: string): boolean {
  const digest = (text: string) => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(given), digest(wanted));
}

async function formPassword({ body }: HttpRequest): Promise<string> {
  let text = "";
  for await (const piece of body as AsyncIterable<Buffer>) {
    text += piece;
    if (text.length > formBytesMax) break;
  }
  return new URLSearchParams(text).get("password") ?? "";
}

const unknownVisitor: HttpResponse = {
  status: 401,
  headers: { ...pageHeaders, "Cache-Control": "no-store", "Content-Type": "application/json" },
  body: JSON.stringify({
    code: 16,
    message: "open the link that etcdctl console has printed",
    login: "visitor",
  } satisfies ConsoleError),
};

function form(status: number, text: string): HttpResponse {
  const policy = pageHeaders["Content-Security-Policy"].replace("form-action 'none'", "form-action 'self'");
  return {
    status,
    headers: {
      ...pageHeaders,
      "Content-Security-Policy": policy,
      // Without a referrer, browsers submit the form with `Origin: null`.
      "Referrer-Policy": "same-origin",
      "Cache-Control": "no-store",
      "Content-Type": "text/html; charset=utf-8",
    },
    body: `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>etcd console</title>
<h1>etcd console</h1>
<p>Open the link that <code>etcdctl console</code> has printed, or type the password in it.</p>
<form method="post" action="login">
<label>Password <input type="password" name="password" autocomplete="current-password" required autofocus></label>
<button>Continue</button>
</form>
<p role="alert">${text}</p>
</html>
`,
  };
}
