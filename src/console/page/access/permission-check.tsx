// Checks whether a user has a permission, and shows why.
import { useState } from "preact/hooks";
import { type ByteText, prefixEnd } from "../model/bytes.ts";
import { parseBytes, showBytes } from "../model/escapes.ts";
import { type Access, type AccessDecision, checkPermission, type Grant } from "../model/permissions.ts";
import type { Accounts } from "../model/users.ts";
import { useApp } from "../ui/app.ts";
import { Choice, Field, Note } from "../ui/widgets.tsx";
import { PermissionText } from "./permission-text.tsx";

export function PermissionCheck({ accounts }: { readonly accounts: Accounts }) {
  const { user: own, t } = useApp();
  const names = accounts.users.map(({ name }) => name);
  const [user, setUser] = useState(own ?? names[0] ?? "");
  const [access, setAccess] = useState<Access>("read");
  const [extent, setExtent] = useState<"key" | "prefix">("key");
  const [text, setText] = useState("");
  const parsed = parseBytes(text);
  const key = parsed.kind === "bytes" ? parsed.bytes : undefined;
  const isReady = key !== undefined && (key !== "" || extent === "prefix");
  const range = { key: key || ("\0" as ByteText), end: isReady && extent === "prefix" ? prefixEnd(key) : undefined };
  return (
    <section class="card question" aria-label={t.permissionCheckTitle}>
      <h2>{t.permissionCheckTitle}</h2>
      <div class="question-row">
        <div class="field">
          <label for="question-user">{t.user}</label>
          <input
            id="question-user"
            list="known-users"
            value={user}
            autocomplete="off"
            onInput={(event) => setUser(event.currentTarget.value)}
          />
          <datalist id="known-users">
            {names.map((name) => (
              <option key={name} value={name} />
            ))}
          </datalist>
        </div>
        <Choice
          label={t.mayDo}
          value={access}
          onChange={setAccess}
          options={[
            ["read", t.read],
            ["write", t.write],
          ]}
        />
        <Choice
          label={t.what}
          value={extent}
          onChange={setExtent}
          options={[
            ["key", t.oneKey],
            ["prefix", t.keysWithPrefix],
          ]}
        />
        <Field
          label={extent === "key" ? t.key : t.prefix}
          value={text}
          onInput={setText}
          error={key === undefined ? t.invalidEscape : undefined}
          isCode
        />
      </div>
      <div role="status">{isReady && <Response verdict={checkPermission({ user, access, range }, accounts)} />}</div>
    </section>
  );
}

function Response({ verdict }: { readonly verdict: AccessDecision }) {
  const { t } = useApp();
  switch (verdict.kind) {
    case "everybody":
      return <Note kind="good">{t.yesEverybody}</Note>;
    case "root":
      return <Note kind="good">{t.yesRoot}</Note>;
    case "unknownUser":
      return <Note kind="bad">{t.noUnknownUser}</Note>;
    case "allowed":
      return (
        <Note kind="good">
          <div>
            {t.yesBecause}
            <Grants grants={verdict.grants} />
          </div>
        </Note>
      );
    case "denied":
      return (
        <Note kind="bad">
          <div>
            {verdict.grants.length === 0 ? t.noBecause : t.noPartly(showBytes(verdict.firstDenied))}
            <Grants grants={verdict.grants} />
          </div>
        </Note>
      );
  }
}

function Grants({ grants }: { readonly grants: readonly Grant[] }) {
  const { t } = useApp();
  return (
    <ul>
      {grants.map(({ role, permission }, at) => (
        <li key={at}>
          {t.roleAllows(role)} <PermissionText permission={permission} />
        </li>
      ))}
    </ul>
  );
}
