// The steps shared by copy, move, import and restore: preview, confirm, write, report.
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import {
  applyTransfer,
  noProgress,
  type Preview,
  type Progress,
  previewTransfer,
  type Transfer,
  TransferRefusedError,
} from "../model/transfer.ts";
import { useApp } from "../ui/app.ts";
import { Button, Check, Failure, Note, ProgressBar } from "../ui/widgets.tsx";

interface TransferFormProps {
  readonly children: ComponentChildren;
  /** What to write; undefined while the input is not complete. */
  readonly plan: (() => Transfer | Promise<Transfer>) | undefined;
  /** The values that the plan depends on. Changing one invalidates the preview. */
  readonly inputs: readonly unknown[];
  readonly actionLabel: string;
  readonly onClose: () => void;
  /** Called only if nothing was skipped, so that the report stays open otherwise. */
  readonly onComplete?: () => void;
}

type Step =
  | { readonly kind: "input" }
  | { readonly kind: "looking"; readonly preview?: Preview }
  | { readonly kind: "preview"; readonly preview: Preview; readonly transfer: Transfer }
  | { readonly kind: "writing"; readonly total: number; readonly progress?: Progress }
  | { readonly kind: "done"; readonly progress: Progress };

export function TransferForm(props: TransferFormProps) {
  const { gateway, t, format } = useApp();
  const [step, setStep] = useState<Step>({ kind: "input" });
  const [error, setError] = useState<unknown>();
  const [overwrites, setOverwrites] = useState(false);
  const running = useRef(new AbortController());
  useEffect(() => () => running.current.abort(), []);
  useEffect(() => {
    running.current.abort();
    setStep({ kind: "input" });
    setError(undefined);
  }, props.inputs);

  const attempt = async (work: (signal: AbortSignal) => Promise<void>) => {
    const stop = new AbortController();
    running.current = stop;
    setError(undefined);
    try {
      await work(stop.signal);
    } catch (error) {
      setStep({ kind: "input" });
      if (stop.signal.aborted) return;
      const isRefused = error instanceof TransferRefusedError;
      setError(isRefused ? new Error(t.transferRefused[error.reason](showBytes(error.key))) : error);
    }
  };
  const runPreview = () =>
    attempt(async (signal) => {
      setStep({ kind: "looking" });
      // Consent to overwrite applies only to the preview for which it was given.
      setOverwrites(false);
      const transfer = await props.plan!();
      let last: Preview | undefined;
      for await (const preview of previewTransfer(gateway, transfer, { signal })) {
        last = preview;
        if (!signal.aborted) setStep({ kind: "looking", preview });
      }
      if (!signal.aborted) setStep({ kind: "preview", preview: last!, transfer });
    });
  const write = (preview: Preview, transfer: Transfer) =>
    attempt(async (signal) => {
      const total = preview.created + preview.overwritten + preview.same + preview.expired.length;
      setStep({ kind: "writing", total });
      let progress = noProgress;
      const options = { signal, revision: preview.revision, overwrites };
      for await (progress of applyTransfer(gateway, transfer, options)) {
        setStep({ kind: "writing", total, progress });
      }
      setStep({ kind: "done", progress });
      if (progress.kept + progress.conflicts.length === 0 && progress.sourceKept === undefined) props.onComplete?.();
    });

  /** A move that was interrupted after its last write still has to delete its source. */
  const hasWork = ({ created, overwritten, same }: Preview, { moved }: Transfer) =>
    created > 0 || (overwritten > 0 && overwrites) || (overwritten === 0 && same > 0 && moved !== undefined);
  const isBusy = step.kind === "looking" || step.kind === "writing";
  const stopButton = <Button onClick={() => running.current.abort()}>{t.stop}</Button>;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (step.kind === "input" && props.plan !== undefined) runPreview();
      }}
    >
      <fieldset class="bare" disabled={isBusy || step.kind === "done"}>
        {props.children}
      </fieldset>
      <Failure error={error} />
      <div role="status">
        {step.kind === "looking" && (
          <p class="faint">
            {t.comparing}{" "}
            {step.preview && format.number(step.preview.created + step.preview.overwritten + step.preview.same)}
          </p>
        )}
        {step.kind === "preview" && <PreviewNote preview={step.preview} />}
        {step.kind === "preview" && <ExpiredNote keys={step.preview.expired} />}
        {step.kind === "done" && <Report progress={step.progress} />}
      </div>
      {step.kind === "preview" && step.preview.overwritten > 0 && (
        <Check
          label={t.overwriteKeys(step.preview.overwritten, format.number(step.preview.overwritten))}
          isOn={overwrites}
          onChange={setOverwrites}
        />
      )}
      {step.kind === "writing" && (
        <ProgressBar
          done={doneKeys(step.progress)}
          total={step.total}
          label={t.writtenKeys(format.number(doneKeys(step.progress)), format.number(step.total))}
        />
      )}
      <footer>
        {step.kind === "input" && (
          <Button type="submit" kind="main" disabled={props.plan === undefined}>
            {t.preview}
          </Button>
        )}
        {step.kind === "preview" && (
          <Button
            kind="main"
            disabled={!hasWork(step.preview, step.transfer)}
            onClick={() => write(step.preview, step.transfer)}
          >
            {props.actionLabel}
          </Button>
        )}
        {isBusy && stopButton}
        <Button onClick={props.onClose}>{step.kind === "done" ? t.close : t.cancel}</Button>
      </footer>
    </form>
  );
}

function doneKeys(progress: Progress = noProgress): number {
  return progress.written + progress.same + progress.kept + progress.conflicts.length + progress.expired.length;
}

function PreviewNote({ preview }: { readonly preview: Preview }) {
  const { t, format } = useApp();
  const { created, overwritten, same, examples } = preview;
  if (created + overwritten === 0) {
    return <Note>{same === 0 ? t.nothingToWrite : t.allThere(format.number(same))}</Note>;
  }
  return (
    <div class="preview">
      <ul>
        {created > 0 && <li>{t.willCreate(created, format.number(created))}</li>}
        {overwritten > 0 && <li class="warning-text">{t.wouldOverwrite(overwritten, format.number(overwritten))}</li>}
        {same > 0 && <li>{t.areSame(same, format.number(same))}</li>}
      </ul>
      <ul class="examples code">
        {examples.map(({ key, isNew }) => (
          <li key={key}>
            {isNew ? "+ " : "~ "}
            {showBytes(key)}
          </li>
        ))}
        {created + overwritten > examples.length && <li>…</li>}
      </ul>
    </div>
  );
}

/** The first few keys. */
export function listKeys(keys: readonly ByteText[]): string {
  return keys.slice(0, 5).map(showBytes).join(", ");
}

function ExpiredNote({ keys }: { readonly keys: readonly ByteText[] }) {
  const { t, format } = useApp();
  if (keys.length === 0) return null;
  return (
    <Note>
      {t.expiredKeys(keys.length, format.number(keys.length))} <span class="code">{listKeys(keys)}</span>
    </Note>
  );
}

function Report({ progress }: { readonly progress: Progress }) {
  const { t, format } = useApp();
  const { written, kept, conflicts, expired, sourceKept } = progress;
  return (
    <>
      <Note kind="good">{t.haveWritten(written, format.number(written))}</Note>
      {sourceKept !== undefined && <Note>{sourceKept === "modified" ? t.oldKeysStay : t.notAllMoved}</Note>}
      {kept > 0 && <Note>{t.haveKept(kept, format.number(kept))}</Note>}
      <ExpiredNote keys={expired} />
      {conflicts.length > 0 && (
        <Note kind="warning">
          {t.conflicts(conflicts.length, format.number(conflicts.length))}{" "}
          <span class="code">{listKeys(conflicts)}</span>
        </Note>
      )}
    </>
  );
}
