import { useId, useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { type ImportError, type ImportFile, parseImport } from "../model/export-file.ts";
import type { PendingPutPages } from "../model/transfer.ts";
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
  const inputId = useId();
  const to = readKeyText(text);
  const choose = async (chosen: File | undefined) => {
    const parsed = chosen && parseImport(new Uint8Array(await chosen.arrayBuffer()));
    setFile(parsed);
    if (parsed?.kind === "file") setText(showBytes(parsed.prefix));
  };
  const read = file?.kind === "file" ? file : undefined;
  const plan = async (): Promise<PendingPutPages> => {
    const { keys, prefix: from } = read!;
    return async function* () {
      yield keys.map(({ key, value }) => ({
        key: (key.startsWith(from) ? to! + key.slice(from.length) : key) as ByteText,
        value,
      }));
    };
  };
  return (
    <Dialog title={t.importTitle} onClose={onClose}>
      <TransferForm
        plan={read !== undefined && to !== undefined ? plan : undefined}
        inputs={[text, file]}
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
            <KeyField label={t.importTo} text={text} onInput={setText} />
          </>
        )}
      </TransferForm>
    </Dialog>
  );
}
