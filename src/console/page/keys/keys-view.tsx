// The keys view: the tree or search results on the left, the selected key or prefix on the right.
import { useEffect, useMemo, useReducer, useState } from "preact/hooks";
import { type ByteText, fromText, noBytes, prefixEnd } from "../model/bytes.ts";
import { createPrefixNode } from "../model/children.ts";
import { parseBytes } from "../model/escapes.ts";
import { readRange } from "../model/kv.ts";
import { readableRanges } from "../model/permissions.ts";
import { KeyTree, type TreeRoots } from "../model/tree.ts";
import { isDenied, readAccounts } from "../model/users.ts";
import { type App, useApp, useLoad, useStored } from "../ui/app.ts";
import { formatRoute, goTo, type Target } from "../ui/route.ts";
import { Button, Failure, Field } from "../ui/widgets.tsx";
import { KeyPane } from "./key-pane.tsx";
import { KeyTreeView } from "./key-tree.tsx";
import { NewKeyDialog } from "./new-key-dialog.tsx";
import { PrefixPane } from "./prefix-pane.tsx";
import { SearchPane } from "./search-pane.tsx";

/** The whole keyspace, or the ranges that this user's roles can read. */
async function findRoots({ gateway, user }: App, signal: AbortSignal): Promise<TreeRoots> {
  try {
    await readRange(gateway, { ...createPrefixNode(noBytes).range, limit: 1, keysOnly: true, signal });
    return { top: createPrefixNode(noBytes), places: [] };
  } catch (error) {
    if (user === undefined || !isDenied(error)) throw error;
    const { roles } = await readAccounts(gateway, user);
    const ranges = readableRanges(roles) ?? [];
    return {
      top: undefined,
      places: ranges.map(({ key, end }) =>
        end === `${key}\0`
          ? { kind: "key", key, lease: "0" }
          : { kind: "prefix", prefix: prefixEnd(key) === end ? key : noBytes, range: { key, end } },
      ),
    };
  }
}

function useKeyTree(roots: TreeRoots | undefined, separator: ByteText): KeyTree | undefined {
  const { gateway } = useApp();
  const [, render] = useReducer((turn: number) => turn + 1, 0);
  // Roots are compared by value, so that prefixes stay expanded after a reconnect.
  const tree = useMemo(
    () => roots && new KeyTree(gateway, { roots, separator, onChange: () => render(undefined) }),
    [gateway, JSON.stringify(roots), separator],
  );
  useEffect(() => () => tree?.close(), [tree]);
  return tree;
}

export function KeysView({ target }: { readonly target: Target | undefined }) {
  const app = useApp();
  const { t, epoch } = app;
  const [separatorText, setSeparatorText] = useStored("separator", "/");
  const [sought, setSought] = useState("");
  const [isCreating, setCreating] = useState(false);
  const roots = useLoad((signal) => findRoots(app, signal), []);
  const parsed = parseBytes(separatorText);
  const separator = parsed.kind === "bytes" ? parsed.bytes : fromText(separatorText);
  const tree = useKeyTree(roots.value, separator);
  const select = (target: Target) => goTo("keys", target);
  const refresh = () => {
    tree?.refresh();
  };
  useEffect(refresh, [epoch]);
  useEffect(() => {
    if (target !== undefined) tree?.reveal(target.bytes);
  }, [tree]);

  return (
    <div class={`split ${target === undefined ? "" : "has-target"}`}>
      <section class="side" aria-label={t.keys}>
        <h1 class="unseen">{t.keys}</h1>
        <div class="search-row">
          <Field
            label={t.findKeys}
            type="search"
            value={sought}
            onInput={setSought}
            placeholder={t.findKeysHint}
            isCode
          />
          <div class="row-tools">
            <Button kind="main" onClick={() => setCreating(true)}>
              {t.newKey}
            </Button>
            <Button onClick={refresh} label={t.refreshKeys}>
              ↻
            </Button>
            <div class="separator">
              <Field label={t.separator} value={separatorText} onInput={setSeparatorText} placeholder={t.flat} isCode />
            </div>
          </div>
        </div>
        <Failure error={roots.error} onRetry={roots.reload} />
        {roots.value?.top === undefined && roots.value !== undefined && (
          <p class="faint small pad">{roots.value.places.length === 0 ? t.mayReadNothing : t.mayReadOnly}</p>
        )}
        {sought !== "" ? (
          <SearchPane text={sought} roots={roots.value} selected={target} onSelect={select} />
        ) : (
          tree !== undefined && <KeyTreeView tree={tree} label={t.keys} selected={target} onSelect={select} />
        )}
      </section>
      <section class="pane" aria-label={t.openKey}>
        {target !== undefined && (
          <div class="back">
            <a href="#/keys">← {t.allKeys}</a>
          </div>
        )}
        {target === undefined && <Welcome />}
        {target?.kind === "key" && <KeyPane key={target.bytes} name={target.bytes} onChange={refresh} />}
        {target?.kind === "prefix" && <PrefixPane key={target.bytes} prefix={target.bytes} onChange={refresh} />}
      </section>
      {isCreating && (
        <NewKeyDialog prefix={target?.kind === "prefix" ? target.bytes : noBytes} onClose={() => setCreating(false)} />
      )}
    </div>
  );
}

function Welcome() {
  const { t } = useApp();
  return (
    <div class="empty">
      <h2>{t.nothingOpen}</h2>
      <p>{t.nothingOpenHint}</p>
      <p>
        <a class="button plain" href={formatRoute("keys", { kind: "prefix", bytes: noBytes })}>
          {t.workOnAll}
        </a>
      </p>
      <dl class="shortcuts">
        <dt>
          <kbd>↑</kbd> <kbd>↓</kbd> <kbd>←</kbd> <kbd>→</kbd>
        </dt>
        <dd>{t.shortcutMove}</dd>
        <dt>
          <kbd>Enter</kbd>
        </dt>
        <dd>{t.shortcutOpen}</dd>
      </dl>
    </div>
  );
}
