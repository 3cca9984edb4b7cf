import type { Backend, BackendSnapshot } from "../backend/index.ts";
import { storedRecords, V2Persistence } from "./persistence.ts";
import { V2Store, type V2StoreDeps } from "./store.ts";

interface LoadDeps extends Pick<V2StoreDeps, "nowNs" | "historyBytesMax"> {
  readonly backend: Pick<BackendSnapshot, "entries"> & Pick<Backend, "put" | "delete">;
}

/** Loads the store from the backend. @throws {BackendError} */
export async function loadV2Store({ backend, ...deps }: LoadDeps): Promise<V2Store> {
  const store = new V2Store({ stored: new V2Persistence(backend), ...deps });
  for await (const records of storedRecords(backend)) {
    for (const record of records) store.restore(record);
  }
  return store;
}
