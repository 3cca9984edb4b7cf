// Shows, edits, reviews and saves a value. Concurrent changes are shown before anything is overwritten.
import { useEffect, useMemo, useState } from "preact/hooks";
import { CodeEditor } from "../editor/code-editor.tsx";
import { type ByteText, noBytes, toText } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { detectFormats, editView, type Format, openView } from "../model/formats.ts";
import { findJsonError } from "../model/json-layout.ts";
import { change } from "../model/transactions.ts";
import { useApp } from "../ui/app.ts";
import { ValueDiff } from "../ui/diff-view.tsx";
import { Button, Choice, Failure, Note } from "../ui/widgets.tsx";
import type { Draft } from "./drafts.ts";
import { KubernetesValue } from "./kubernetes-value.tsx";
import type { KeyState } from "./live-entry.ts";
import { IfWritable } from "./writable.tsx";

interface ValuePaneProps {
  readonly name: ByteText;
  readonly state: KeyState;
  readonly draft: Draft | undefined;
  readonly onDraft: (draft: Draft | undefined) => void;
}

const languages = { text: "plain", json: "json", yaml: "yaml", hex: "plain" } as const;

export function ValuePane({ name, state, draft, onDraft }: ValuePaneProps) {
  const { t } = useApp();
  const [chosen, setChosen] = useState<Format>();
  const { entry } = state;
  const value = entry?.value ?? noBytes;
  const formats = useMemo(() => detectFormats(value, name), [value, name]);
  const format = chosen !== undefined && formats.includes(chosen) ? chosen : formats[0]!;
  const view = useMemo(() => openView(value, format), [value, format]);
  if (draft !== undefined) return <DraftPane {...{ name, state, draft, onDraft }} />;
  if (state.isSettling) return null;
  const editButton = (label: string) => (
    <IfWritable range={{ key: name }}>
      <Button kind="main" onClick={() => onDraft({ view, step: "editing", base: entry })}>
        {label}
      </Button>
    </IfWritable>
  );
  if (entry === undefined) {
    return <div class="tools">{editButton(t.createKey)}</div>;
  }
  return (
    <div class="value">
      <div class="tools">
        <FormatChoice formats={formats} format={format} onChange={setChosen} />
        {format !== "kubernetes" && editButton(t.edit)}
      </div>
      {format === "kubernetes" ? (
        <KubernetesValue value={value} />
      ) : (
        <CodeEditor text={view.text} language={languages[view.format]} label={t.valueOf(showBytes(name))} isReadOnly />
      )}
    </div>
  );
}

interface FormatChoiceProps {
  readonly formats: readonly Format[];
  readonly format: Format;
  readonly onChange: (format: Format) => void;
}

/** The order is fixed, so that the choices do not move when the value changes. */
const allFormats = ["kubernetes", "text", "json", "yaml", "hex"] as const;

function FormatChoice({ formats, format, onChange }: FormatChoiceProps) {
  const { t } = useApp();
  const names = { text: t.text, json: "JSON", yaml: "YAML", hex: "Hex", kubernetes: "Kubernetes" };
  return (
    <Choice
      label={t.format}
      isLabelHidden
      value={format}
      onChange={onChange}
      options={allFormats.filter((format) => formats.includes(format)).map((format) => [format, names[format]])}
    />
  );
}

interface DraftPaneProps extends ValuePaneProps {
  readonly draft: Draft;
}

function useSyntaxError(format: Format, text: string): string | undefined {
  const [yamlError, setYamlError] = useState<string>();
  useEffect(() => {
    if (format !== "yaml") return setYamlError(undefined);
    let isOld = false;
    import("../editor/yaml-error.ts").then(({ yamlError }) => {
      if (!isOld) setYamlError(yamlError(text));
    });
    return () => {
      isOld = true;
    };
  }, [format, text]);
  return format === "json" && text !== "" ? findJsonError(text) : yamlError;
}

function DraftPane(props: DraftPaneProps) {
  const { t } = useApp();
  const { name, state, draft, onDraft } = props;
  const { view, base } = draft;
  const { format, text, value } = view;
  const syntaxError = useSyntaxError(format, text);
  // If the key has the draft's value, nothing can be lost. That may be this draft's own save.
  const isOutdated =
    base?.modRevision !== state.entry?.modRevision && (value === undefined || state.entry?.value !== value);
  const conflictNote = isOutdated && (
    <Note kind="warning">
      <span role="alert">{state.entry === undefined ? t.deletedMeanwhile : t.changedMeanwhile}</span>
    </Note>
  );
  if (draft.step === "reviewing" && value !== undefined) {
    return (
      <div class="value">
        {conflictNote}
        {isOutdated ? <EditConflict {...props} value={value} /> : <Review {...props} value={value} />}
      </div>
    );
  }
  const isText = value !== undefined && toText(value) !== undefined;
  return (
    <form
      class="value"
      onSubmit={(event) => {
        event.preventDefault();
        if (value !== undefined) onDraft({ ...draft, step: "reviewing" });
      }}
      onKeyDown={(event) => {
        if (event.key !== "s" || !(event.ctrlKey || event.metaKey)) return;
        event.preventDefault();
        event.currentTarget.requestSubmit();
      }}
    >
      <div class="tools">
        <FormatChoice
          formats={isText ? ["text", "json", "yaml", "hex"] : ["hex"]}
          format={format}
          onChange={(next) => value !== undefined && onDraft({ ...draft, view: openView(value, next) })}
        />
        <Button type="submit" kind="main" disabled={value === undefined}>
          {t.reviewChange}
        </Button>
        <Button onClick={() => onDraft(undefined)}>{t.discard}</Button>
      </div>
      {conflictNote}
      <CodeEditor
        key={format}
        text={text}
        language={languages[format]}
        label={t.valueOf(showBytes(name))}
        isReadOnly={false}
        isCrlf={view.encoding === "crlf"}
        onInput={(text) => onDraft({ ...draft, view: editView(view, text) })}
        hasFocus
      />
      <p class={`small ${value === undefined ? "bad-text" : "faint"}`} role="status">
        {value === undefined ? t.invalidHex : syntaxError === undefined ? "" : t.syntaxError(syntaxError)}
      </p>
    </form>
  );
}

interface ReviewProps extends DraftPaneProps {
  readonly value: ByteText;
}

function Review({ name, draft, value, onDraft }: ReviewProps) {
  const { gateway, t, notify } = useApp();
  const [error, setError] = useState<unknown>();
  const [isSaving, setSaving] = useState(false);
  const { base, view } = draft;
  const undo = async (revision: bigint) => {
    const seen = { key: name, seenRevision: revision };
    const outcome = await change(gateway, [
      base === undefined ? { kind: "delete", ...seen } : { kind: "put", value: base.value, ...seen },
    ]);
    notify({ text: outcome.kind === "done" ? t.undone : t.undoTooLate });
  };
  const save = async () => {
    setSaving(true);
    setError(undefined);
    try {
      const seenRevision = base?.modRevision ?? 0n;
      const outcome = await change(gateway, [{ kind: "put", key: name, value, seenRevision }]);
      const current = outcome.kind === "conflict" ? outcome.current.get(name) : undefined;
      if (outcome.kind === "conflict" && current?.value !== value) {
        // The conflicting value arrives with the live entry, and is shown beside the draft.
        notify({ text: t.notSavedChanged });
        return;
      }
      const revision = outcome.kind === "done" ? outcome.revision : current!.modRevision;
      onDraft(undefined);
      notify({
        text: t.saved,
        action: { label: t.undo, run: () => undo(revision).catch(() => notify({ text: t.undoFailed })) },
      });
    } catch (error) {
      setError(error);
    } finally {
      setSaving(false);
    }
  };
  return (
    <>
      <h3>{base === undefined ? t.reviewNewKey : t.reviewTitle}</h3>
      <ValueDiff before={base?.value} after={value} format={view.format} label={t.reviewTitle} />
      <Failure error={error} />
      <div class="tools">
        <Button kind="main" onClick={save} disabled={isSaving}>
          {t.save}
        </Button>
        <Button onClick={() => onDraft({ ...draft, step: "editing" })} disabled={isSaving}>
          {t.backToEditing}
        </Button>
      </div>
    </>
  );
}

function EditConflict({ state: { entry }, draft: { view, base }, value, onDraft }: ReviewProps) {
  const { t } = useApp();
  return (
    <>
      <h3>{t.theirChange}</h3>
      <ValueDiff before={base?.value} after={entry?.value} format={view.format} label={t.theirChange} />
      <h3>{t.yourTextInstead}</h3>
      <ValueDiff before={entry?.value} after={value} format={view.format} label={t.yourTextInstead} />
      <div class="tools">
        <Button kind="main" onClick={() => onDraft({ view, step: "editing", base: entry })}>
          {t.editOnTop}
        </Button>
        <Button onClick={() => onDraft(undefined)}>{t.takeTheirs}</Button>
      </div>
    </>
  );
}
