// The keys under a prefix: their count and bulk actions.
import { useState } from "preact/hooks";
import { type ByteText, prefixEnd } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { exportHead, exportLine, exportTail } from "../model/export-file.ts";
import { readPages, readRange } from "../model/kv.ts";
import { useApp } from "../ui/app.ts";
import { Freshness, useLive } from "../ui/live.tsx";
import { formatRoute } from "../ui/route.ts";
import { Button, Failure, ProgressBar } from "../ui/widgets.tsx";
import { CopyDialog } from "./copy-dialog.tsx";
import { DeleteDialog } from "./delete-dialog.tsx";
import { ImportDialog } from "./import-dialog.tsx";
import { NewKeyDialog } from "./new-key-dialog.tsx";
import { RangeActions } from "./range-actions.tsx";
import { RestoreDialog } from "./restore-dialog.tsx";
import { IfWritable } from "./writable.tsx";

interface PrefixPaneProps {
  readonly prefix: ByteText;
}

type OpenDialog = "new" | "copy" | "move" | "delete" | "import" | "restore";

export function PrefixPane({ prefix }: PrefixPaneProps) {
  const { t, format } = useApp();
  const [dialog, setDialog] = useState<OpenDialog>();
  const range = { key: prefix, end: prefixEnd(prefix) };
  const counted = useLive((gateway) => readRange(gateway, { ...range, countOnly: true }), { everyMs: 5_000 });
  const count = counted.value?.count;
  const common = { onClose: () => setDialog(undefined) };
  return (
    <article class="key-pane">
      <header class="pane-head">
        <h2 class="code">{prefix === "" ? t.allKeys : showBytes(prefix)}</h2>
      </header>
      <Freshness of={counted} />
      {count !== undefined && <p class="facts">{t.keysBelow(count, format.number(count))}</p>}
      <div class="tools">
        <IfWritable range={range} isPartEnough>
          <Button kind="main" onClick={() => setDialog("new")}>
            {t.newKeyHere}
          </Button>
        </IfWritable>
        <RangeActions range={range} onChoose={setDialog} />
      </div>
      <div class="tools">
        <ExportButton prefix={prefix} />
        <IfWritable range={range} isPartEnough>
          <Button onClick={() => setDialog("import")}>{t.importDots}</Button>
          <Button onClick={() => setDialog("restore")}>{t.restoreDots}</Button>
        </IfWritable>
        <a class="button plain" href={formatRoute("changes", { kind: "prefix", bytes: prefix })}>
          {t.watchChanges}
        </a>
      </div>
      {dialog === "new" && <NewKeyDialog prefix={prefix} onClose={common.onClose} />}
      {(dialog === "copy" || dialog === "move") && (
        <CopyDialog range={range} from={prefix} isMove={dialog === "move"} {...common} />
      )}
      {dialog === "delete" && <DeleteDialog range={range} {...common} />}
      {dialog === "import" && <ImportDialog prefix={prefix} {...common} />}
      {dialog === "restore" && <RestoreDialog prefix={prefix} {...common} />}
    </article>
  );
}

function ExportButton({ prefix }: { readonly prefix: ByteText }) {
  const { gateway, t, format } = useApp();
  const [progress, setProgress] = useState<{ done: number; total: number; stop: AbortController }>();
  const [error, setError] = useState<unknown>();
  const run = async () => {
    const stop = new AbortController();
    setError(undefined);
    try {
      const range = { key: prefix, end: prefixEnd(prefix), signal: stop.signal };
      const { revision, count: total } = await readRange(gateway, { ...range, countOnly: true });
      const parts = [exportHead(prefix, revision)];
      let done = 0;
      for await (const { entries } of readPages(gateway, { ...range, revision })) {
        parts.push(entries.map((entry, at) => `${done + at === 0 ? "\n" : ",\n"}${exportLine(entry)}`).join(""));
        done += entries.length;
        setProgress({ done, total, stop });
      }
      saveFile(`etcd-${revision}.json`, [...parts, exportTail]);
    } catch (error) {
      if (!stop.signal.aborted) setError(error);
    }
    setProgress(undefined);
  };
  if (progress !== undefined) {
    const label = t.exported(format.number(progress.done), format.number(progress.total));
    return (
      <>
        <ProgressBar done={progress.done} total={progress.total} label={label} />
        <Button onClick={() => progress.stop.abort()}>{t.stop}</Button>
      </>
    );
  }
  return (
    <>
      <Button onClick={run}>{t.exportJson}</Button>
      <Failure error={error} />
    </>
  );
}

function saveFile(name: string, parts: readonly string[]): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([...parts], { type: "application/json" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
