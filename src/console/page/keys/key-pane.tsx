// A single key: its metadata, value, history and actions.
import { useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import type { Entry } from "../model/kv.ts";
import { leaseHex } from "../model/leases.ts";
import { useApp } from "../ui/app.ts";
import { Freshness } from "../ui/live.tsx";
import { formatRoute } from "../ui/route.ts";
import { Choice, CopyButton } from "../ui/widgets.tsx";
import { CopyDialog } from "./copy-dialog.tsx";
import { DeleteDialog } from "./delete-dialog.tsx";
import { useDraft } from "./drafts.ts";
import { HistoryPane } from "./history-pane.tsx";
import { useLiveEntry } from "./live-entry.ts";
import { RangeActions } from "./range-actions.tsx";
import { ValuePane } from "./value-pane.tsx";

interface KeyPaneProps {
  readonly name: ByteText;
}

export function KeyPane({ name }: KeyPaneProps) {
  const { t } = useApp();
  const live = useLiveEntry(name);
  const state = live.value;
  const [draft, setDraft] = useDraft(name);
  const [part, setPart] = useState<"value" | "history">("value");
  const [dialog, setDialog] = useState<"copy" | "move" | "delete">();
  const range = { key: name, end: undefined };
  return (
    <article class="key-pane">
      <header class="pane-head">
        <h2 class="code">{showBytes(name)}</h2>
        <CopyButton text={showBytes(name)} label={t.copyKeyName} />
      </header>
      <Freshness of={live} />
      {state !== undefined && (
        <>
          {state.isSettling || state.entry === undefined ? (
            <p class="facts">{state.isSettling ? t.loading : t.noSuchKey}</p>
          ) : (
            <Facts entry={state.entry} isLiveUpdate={state.isLiveUpdate} />
          )}
          <p class="unseen" role="status">
            {state.isLiveUpdate ? t.changedJustNow : ""}
          </p>
          <div class="tools">
            <Choice
              label={t.shownPart}
              isLabelHidden
              value={part}
              onChange={setPart}
              options={[
                ["value", t.value],
                ["history", t.history],
              ]}
            />
            {state.entry !== undefined && <RangeActions range={range} onChoose={setDialog} />}
          </div>
          {part === "history" ? (
            <HistoryPane name={name} current={state} />
          ) : (
            <ValuePane name={name} state={state} draft={draft} onDraft={setDraft} />
          )}
        </>
      )}
      {(dialog === "copy" || dialog === "move") && (
        <CopyDialog range={range} from={name} isMove={dialog === "move"} onClose={() => setDialog(undefined)} />
      )}
      {dialog === "delete" && <DeleteDialog range={range} onClose={() => setDialog(undefined)} />}
    </article>
  );
}

function Facts({ entry, isLiveUpdate }: { readonly entry: Entry; readonly isLiveUpdate: boolean }) {
  const { t, format } = useApp();
  const { modRevision, createRevision, version, lease, value } = entry;
  return (
    <ul class="facts">
      <li key={String(modRevision)} class={isLiveUpdate ? "news" : ""}>
        {t.changedAt} <b>{format.number(modRevision)}</b>
      </li>
      <li>
        {t.createdAt} {format.number(createRevision)}
      </li>
      <li>{t.changeCount(format.number(version))}</li>
      <li>{format.bytes(value.length)}</li>
      {lease !== "0" && (
        <li>
          <a href={formatRoute("leases")}>
            {t.lease} <span class="code">{leaseHex(lease)}</span>
          </a>
        </li>
      )}
    </ul>
  );
}
