import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Clock } from "../base/index.ts";
import { findVerifiedNames, TrustStore, type VerifiedNames } from "../x509/index.ts";
import { type Credentials, serverContexts } from "./credentials.ts";
import { type CredentialSource, type HandshakeRules, Handshakes } from "./handshakes.ts";
import type { ProtocolOptions } from "./protocol.ts";
import { describeRemote, describeSocket, type RemoteDescription } from "./remote.ts";
import { type PeerSummary, summarizePeer } from "./revocation.ts";

/** The state of a `TlsAcceptor` that an `AcceptorCopy` needs. It can be sent with `postMessage`. */
export interface AcceptorState extends Pick<Credentials, "identity" | "caBundle"> {
  /** The rules are the same in every update of the state. */
  readonly rules: Omit<HandshakeRules, "names">;
  readonly protocol: ProtocolOptions;
  readonly trustSource: string;
}

/** The result of a handshake, for `TlsAcceptor.admit`. It is plain data, so that it can be sent between threads. */
export interface TlsClient {
  readonly names: VerifiedNames;
  /** The data for revocation checks, or undefined if there is no client certificate. */
  readonly revocable: { readonly summary: PeerSummary; readonly remote: RemoteDescription } | undefined;
}

interface CopyDeps {
  readonly clock: Clock;
  /** Reports a rejected connection, which the main thread passes to `TlsAcceptor.logRejection`. */
  readonly onRejected: (remote: RemoteDescription, reason: string) => void;
}

function createCredentials(state: AcceptorState): CredentialSource {
  const { identity, caBundle, trustSource, protocol, rules } = state;
  return {
    current: { identity, trust: caBundle ? TrustStore.of(caBundle, trustSource) : TrustStore.system() },
    server: serverContexts(state, protocol, rules.requiresClientCert),
  };
}

/** Does the handshakes of a `TlsAcceptor` in another thread, with every check but the CRL, which may be large. */
export class AcceptorCopy {
  readonly #handshakes: Handshakes;
  readonly #credentials: CredentialSource;
  readonly #summaries = new WeakMap<TLSSocket, PeerSummary>();

  constructor(state: AcceptorState, deps: CopyDeps) {
    const credentials = createCredentials(state);
    this.#credentials = credentials;
    this.#handshakes = new Handshakes({
      ...state.rules,
      ...deps,
      credentials,
      checkRevocation: (socket, peer) => {
        this.#summaries.set(socket, summarizePeer(peer, credentials.current.trust));
        return undefined;
      },
    });
  }

  /** Call this when the files have been reloaded. */
  update(state: AcceptorState): void {
    Object.assign(this.#credentials, createCredentials(state));
  }

  /** Like `TlsAcceptor.accept`. The connection must not be served before `TlsAcceptor.admit` has agreed. */
  accept(raw: Socket, onSocket: (socket: TLSSocket, client: TlsClient) => void): void {
    this.#handshakes.accept(raw, (socket) => {
      const summary = this.#summaries.get(socket);
      const revocable = summary && { summary, remote: describeRemote(describeSocket(socket)) };
      onSocket(socket, { names: findVerifiedNames(socket), revocable });
    });
  }
}
