import { useId, useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { type ImportError, type ImportFile, parseImport, suggestReplacedPrefix } from "../model/export-file.ts";
import { planImport } from "../model/transfer.ts";
import type { Texts } from "../texts/english.ts";
import { useApp } from "../ui/app.ts";
import { Dialog, Note } from "../ui/widgets.tsx";
import { KeyField, readKeyText } from "./new-key-dialog.tsx";
import { TransferForm } from "./transfer-form.tsx";

interface ImportDialogProps {
  readonly prefix: ByteText;
  readonly onClose: () => void;
}

function describeImportError(t: Texts, error: ImportError): string {
  switch (error.kind) {
    case "noJson":
      return t.importNoJson(error.reason);
    case "badEncoding":
      return t.importBadEncoding;
    case "noKeys":
      return t.importNoKeys;
    case "badEntry":
      return t.importBadEntry(String(error.number));
    case "doubleKey":
      return t.importDoubleKey(showBytes(error.key));
  }
}

export function ImportDialog({ prefix, onClose }: ImportDialogProps) {
  const { t, format } = useApp();
  const [file, setFile] = useState<ImportFile>();
  const [text, setText] = useState(showBytes(prefix));
  const [typedFrom, setTypedFrom] = useState<string>();
  const inputId = useId();
  const to = readKeyText(text);
  const choose = async (chosen: File | undefined) => {
    const parsed = chosen && parseImport(new Uint8Array(await chosen.arrayBuffer()));
    setFile(parsed);
    setTypedFrom(undefined);
  };
  const read = file?.kind === "file" ? file : undefined;
  const fromText = typedFrom ?? (read === undefined ? "" : showBytes(suggestReplacedPrefix(read, to ?? prefix)));
  const from = readKeyText(fromText);
  const isReady = read !== undefined && from !== undefined && to !== undefined;
  return (
    <Dialog title={t.importTitle} onClose={onClose}>
      <TransferForm
        plan={isReady ? () => planImport(read.keys, { from, to }) : undefined}
        inputs={[text, fromText, file]}
        actionLabel={t.import}
        onClose={onClose}
      >
        <div class="field">
          <label for={inputId}>{t.importFile}</label>
          <input
            id={inputId}
            type="file"
            accept=".json,application/json"
            onChange={(event) => choose(event.currentTarget.files?.[0])}
          />
          <small>{t.importHint}</small>
        </div>
        {file?.kind === "invalid" && <Note kind="bad">{describeImportError(t, file.error)}</Note>}
        {read !== undefined && (
          <>
            <p>{t.keysInFile(read.keys.length, format.number(read.keys.length))}</p>
            <KeyField label={t.importFrom} text={fromText} onInput={setTypedFrom} />
          </>
        )}
        <KeyField label={t.importTo} text={text} onInput={setText} />
      </TransferForm>
    </Dialog>
  );
}
