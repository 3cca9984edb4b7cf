// All transcripts of upstream etcd in the repository.
import { join, relative } from "node:path";
import { etcdctlRecordingFile, recordEtcdctl } from "../bin/etcdctl/transcripts.ts";
import { addressRecordingFile, recordAddressVerdicts } from "../conformance/address/verdicts.ts";
import { grpcRecordingFile, grpcTranscript } from "../conformance/grpc-transcript.ts";
import { inventoryFile, inventoryVersions } from "../conformance/inventory/lines.ts";
import { recordInventory } from "../conformance/inventory/record-inventory.ts";
import { pemRecordingFile, recordGoLoaders } from "../conformance/pem/loaders.ts";
import { recordGoVerdicts, x509RecordingFile } from "../conformance/x509/verdicts.ts";
import { gatewayRecordingFile, recordGateway } from "../server/json-gateway/recorded-responses.ts";

interface Recording {
  readonly version: string;
  /** Relative to the repository. */
  readonly path: string;
  /** Returns the contents of the file. ETCD_UPSTREAM must select the version. */
  record(): Promise<string>;
}

const inRepository = (file: string) => relative(join(import.meta.dirname, "../.."), file);

export const recordings: readonly Recording[] = [
  ...["3.4.23", "3.7.5"].map((version) => ({
    version,
    path: inRepository(etcdctlRecordingFile(version)),
    record: recordEtcdctl,
  })),
  { version: "3.7.5", path: inRepository(grpcRecordingFile), record: () => grpcTranscript("upstream") },
  { version: "3.7.5", path: inRepository(gatewayRecordingFile), record: recordGateway },
  // These three do not run etcd, but the Go that builds this version.
  { version: "3.7.5", path: inRepository(x509RecordingFile), record: recordGoVerdicts },
  { version: "3.7.5", path: inRepository(pemRecordingFile), record: recordGoLoaders },
  { version: "3.7.5", path: inRepository(addressRecordingFile), record: recordAddressVerdicts },
  ...inventoryVersions.map((version) => ({
    version,
    path: inRepository(inventoryFile(version)),
    record: recordInventory,
  })),
];
