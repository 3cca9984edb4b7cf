// Shows, edits, reviews and saves a value. Concurrent changes are shown before anything is overwritten.
import { useEffect, useState } from "preact/hooks";
import { CodeEditor } from "../editor/code-editor.tsx";
import { type ByteText, noBytes } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { comparableText, detectFormats, editedForm, type Format } from "../model/formats.ts";
import { findJsonError } from "../model/json-layout.ts";
import type { Entry } from "../model/kv.ts";
import { change } from "../model/transactions.ts";
import { useApp } from "../ui/app.ts";
import { DiffView } from "../ui/diff-view.tsx";
import { Button, Choice, Failure, Note } from "../ui/widgets.tsx";
import { type Draft, getDraft, storeDraft } from "./drafts.ts";
import { KubernetesValue } from "./kubernetes-value.tsx";
import type { KeyState } from "./live-entry.ts";

interface ValuePaneProps {
  readonly name: ByteText;
  readonly state: KeyState;
}

const languages = { text: "plain", json: "json", yaml: "yaml", hex: "plain", kubernetes: "yaml" } as const;

export function ValuePane({ name, state: { entry } }: ValuePaneProps) {
  const { t } = useApp();
  const [draft, setDraft] = useState(() => getDraft(name));
  const [chosen, setChosen] = useState<Format>();
  const update = (draft: Draft | undefined) => {
    storeDraft(name, draft);
    setDraft(draft);
  };
  if (draft !== undefined) {
    return <DraftPane {...{ name, draft, entry }} onDraft={update} />;
  }
  const value = entry?.value ?? noBytes;
  const formats = detectFormats(value, name);
  const format = chosen !== undefined && formats.includes(chosen) ? chosen : formats[0]!;
  const edit = () => {
    const editedFormat = format === "kubernetes" ? "hex" : format;
    const { text } = editedForm(value, editedFormat);
    update({ format: editedFormat, text, base: entry });
  };
  if (entry === undefined) {
    return (
      <div class="tools">
        <Button kind="main" onClick={edit}>
          {t.createKey}
        </Button>
      </div>
    );
  }
  return (
    <div class="value">
      <div class="tools">
        <FormatChoice formats={formats} format={format} onChange={setChosen} />
        {format !== "kubernetes" && (
          <Button kind="main" onClick={edit}>
            {t.edit}
          </Button>
        )}
      </div>
      {format === "kubernetes" ? (
        <KubernetesValue value={value} />
      ) : (
        <CodeEditor
          text={editedForm(value, format).text}
          language={languages[format]}
          label={t.valueOf(showBytes(name))}
          isReadOnly
        />
      )}
    </div>
  );
}

interface FormatChoiceProps {
  readonly formats: readonly Format[];
  readonly format: Format;
  readonly onChange: (format: Format) => void;
}

function FormatChoice({ formats, format, onChange }: FormatChoiceProps) {
  const { t } = useApp();
  const names = { text: t.text, json: "JSON", yaml: "YAML", hex: "Hex", kubernetes: "Kubernetes" };
  return (
    <Choice
      label={t.format}
      isLabelHidden
      value={format}
      onChange={onChange}
      options={formats.map((format) => [format, names[format]])}
    />
  );
}

interface DraftPaneProps {
  readonly name: ByteText;
  readonly draft: Draft;
  readonly entry: Entry | undefined;
  readonly onDraft: (draft: Draft | undefined) => void;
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

function DraftPane({ name, draft, entry, onDraft }: DraftPaneProps) {
  const { t } = useApp();
  const [isReviewing, setReviewing] = useState(false);
  const { format, text, base } = draft;
  const baseValue = base?.value ?? noBytes;
  const value = editedForm(baseValue, format).toValue(text);
  const syntaxError = useSyntaxError(format, text);
  // The watch may report the user's own change before the response arrives.
  const isOutdated = base?.modRevision !== entry?.modRevision && entry?.value !== value;
  if (isOutdated && value !== undefined) {
    const decide = (draft: Draft | undefined) => {
      setReviewing(false);
      onDraft(draft);
    };
    return <EditConflict {...{ draft, entry, value }} onDraft={decide} />;
  }
  if (isReviewing && value !== undefined) {
    const save = { name, draft, value, onDraft, onBack: () => setReviewing(false) };
    return <Review {...save} />;
  }
  const setFormat = (next: Format) => {
    if (value !== undefined) onDraft({ format: next, text: editedForm(value, next).text, base });
  };
  return (
    <form
      class="value"
      onSubmit={(event) => {
        event.preventDefault();
        if (value !== undefined) setReviewing(true);
      }}
      onKeyDown={(event) => {
        if (event.key !== "s" || !(event.ctrlKey || event.metaKey)) return;
        event.preventDefault();
        event.currentTarget.requestSubmit();
      }}
    >
      <div class="tools">
        <FormatChoice
          formats={value === undefined ? [format] : editableFormats(value, name)}
          format={format}
          onChange={setFormat}
        />
        <Button type="submit" kind="main" disabled={value === undefined}>
          {t.reviewChange}
        </Button>
        <Button onClick={() => onDraft(undefined)}>{t.discard}</Button>
      </div>
      <CodeEditor
        key={format}
        text={text}
        language={languages[format]}
        label={t.valueOf(showBytes(name))}
        isReadOnly={false}
        onInput={(text) => onDraft({ ...draft, text })}
        hasFocus
      />
      <p class={`small ${value === undefined ? "bad-text" : "faint"}`} role="status">
        {value === undefined ? t.invalidHex : syntaxError === undefined ? "" : t.syntaxError(syntaxError)}
      </p>
    </form>
  );
}

function editableFormats(value: ByteText, name: ByteText): readonly Format[] {
  return detectFormats(value, name).filter((format) => format !== "kubernetes");
}

interface ReviewProps extends Omit<DraftPaneProps, "entry"> {
  readonly value: ByteText;
  readonly onBack: () => void;
}

function Review({ name, draft, value, onDraft, onBack }: ReviewProps) {
  const { gateway, t, notify } = useApp();
  const [error, setError] = useState<unknown>();
  const [isSaving, setSaving] = useState(false);
  const { base, format } = draft;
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
    <div class="value">
      <h3>{base === undefined ? t.reviewNewKey : t.reviewTitle}</h3>
      <DiffView
        before={base === undefined ? "" : comparableText(base.value, format)}
        after={comparableText(value, format)}
        label={t.reviewTitle}
      />
      <Failure error={error} />
      <div class="tools">
        <Button kind="main" onClick={save} disabled={isSaving}>
          {t.save}
        </Button>
        <Button onClick={onBack}>{t.backToEditing}</Button>
      </div>
    </div>
  );
}

interface ChangedMeanwhileProps {
  readonly draft: Draft;
  readonly entry: Entry | undefined;
  readonly value: ByteText;
  readonly onDraft: (draft: Draft | undefined) => void;
}

function EditConflict({ draft, entry, value, onDraft }: ChangedMeanwhileProps) {
  const { t } = useApp();
  const { base, format } = draft;
  const shown = (value: ByteText | undefined) => comparableText(value ?? noBytes, format);
  const keepMine = () => {
    const { text } = editedForm(value, format);
    onDraft({ format, text, base: entry });
  };
  return (
    <div class="value">
      <Note kind="warning">
        <span role="alert">{entry === undefined ? t.deletedMeanwhile : t.changedMeanwhile}</span>
      </Note>
      <h3>{t.theirChange}</h3>
      <DiffView before={shown(base?.value)} after={shown(entry?.value)} label={t.theirChange} />
      <h3>{t.yourTextInstead}</h3>
      <DiffView before={shown(entry?.value)} after={shown(value)} label={t.yourTextInstead} />
      <div class="tools">
        <Button kind="main" onClick={keepMine}>
          {t.editOnTop}
        </Button>
        <Button onClick={() => onDraft(undefined)}>{t.takeTheirs}</Button>
      </div>
    </div>
  );
}
