// The keys view: the tree or search results on the left, the selected key or prefix on the right.
import { useEffect, useState } from "preact/hooks";
import { type ByteText, fromText, noBytes } from "../model/bytes.ts";
import { parseBytes } from "../model/escapes.ts";
import { findRoots } from "../model/roots.ts";
import type { TreeRoots } from "../model/tree.ts";
import { useApp, useStored } from "../ui/app.ts";
import { Freshness, useLive } from "../ui/live.tsx";
import { formatRoute, goTo, type Target } from "../ui/route.ts";
import { Button, Field } from "../ui/widgets.tsx";
import { KeyPane } from "./key-pane.tsx";
import { KeyTreeView } from "./key-tree.tsx";
import { useLiveTree } from "./live-tree.ts";
import { NewKeyDialog } from "./new-key-dialog.tsx";
import { PrefixPane } from "./prefix-pane.tsx";
import { SearchPane } from "./search-pane.tsx";
import { allKeys, IfWritable } from "./writable.tsx";

/** A text with an invalid escape sequence stands for itself. */
function toBytes(text: string): ByteText {
  const parsed = parseBytes(text);
  return parsed.kind === "bytes" ? parsed.bytes : fromText(text);
}

interface KeyListProps {
  readonly roots: TreeRoots;
  readonly separator: ByteText;
  readonly sought: string;
  /** How often Enter was pressed since the text last changed. */
  readonly submissions: number;
  readonly selected: Target | undefined;
}

/** The tree stays loaded during a search, so that its prefixes stay expanded. */
function KeyList({ roots, separator, sought, submissions, selected }: KeyListProps) {
  const { t } = useApp();
  const live = useLiveTree(roots, separator);
  const { tree } = live;
  useEffect(() => {
    if (selected !== undefined) tree.reveal(selected.bytes);
  }, [tree, selected?.bytes]);
  const list = { selected, onSelect: (target: Target) => goTo("keys", target) };
  if (sought !== "") return <SearchPane text={sought} bytes={toBytes(sought)} {...{ roots, submissions }} {...list} />;
  return (
    <>
      {roots.top === undefined && (
        <p class="faint small pad">{roots.places.length === 0 ? t.mayReadNothing : t.mayReadOnly}</p>
      )}
      <Freshness of={live} />
      <KeyTreeView tree={tree} label={t.keys} {...list} />
    </>
  );
}

export function KeysView({ target }: { readonly target: Target | undefined }) {
  const { t, user, live } = useApp();
  const [separatorText, setSeparatorText] = useStored("separator", "/");
  const [sought, setSought] = useState("");
  const [submissions, setSubmissions] = useState(0);
  const [isCreating, setCreating] = useState(false);
  const roots = useLive<TreeRoots>((gateway, previous) => findRoots(gateway, { user, previous }), { everyMs: 15_000 });
  return (
    <div class={`split ${target === undefined ? "" : "has-target"}`}>
      <section class="side" aria-label={t.keys}>
        <h1 class="unseen">{t.keys}</h1>
        <div class="search-row">
          <form
            onSubmit={(event) => {
              event.preventDefault();
              setSubmissions((count) => count + 1);
            }}
          >
            <Field
              label={t.findKeys}
              type="search"
              value={sought}
              onInput={(text) => {
                setSought(text);
                setSubmissions(0);
              }}
              placeholder={t.findKeysHint}
              isCode
            />
          </form>
          <div class="row-tools">
            <IfWritable range={allKeys} isPartEnough>
              <Button kind="main" onClick={() => setCreating(true)}>
                {t.newKey}
              </Button>
            </IfWritable>
            <Button onClick={() => live.refresh()} label={t.refreshKeys}>
              ↻
            </Button>
            <div class="separator">
              <Field label={t.separator} value={separatorText} onInput={setSeparatorText} placeholder={t.flat} isCode />
            </div>
          </div>
        </div>
        {roots.value === undefined ? (
          <Freshness of={roots} />
        ) : (
          <KeyList
            roots={roots.value}
            separator={toBytes(separatorText)}
            selected={target}
            {...{ sought, submissions }}
          />
        )}
      </section>
      <section class="pane" aria-label={t.openKey}>
        {target !== undefined && (
          <div class="back">
            <a href="#/keys">← {t.allKeys}</a>
          </div>
        )}
        {target === undefined && <Welcome />}
        {target?.kind === "key" && <KeyPane key={target.bytes} name={target.bytes} />}
        {target?.kind === "prefix" && <PrefixPane key={target.bytes} prefix={target.bytes} />}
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
