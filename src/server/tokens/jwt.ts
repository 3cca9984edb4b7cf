// Tokens of `--auth-token jwt,sign-method=RS256,pub-key=...,priv-key=...,ttl=10m`: JSON Web Tokens (RFC 7519) with the
// claims `username`, `revision` and `exp`, as upstream members create and accept them.
import {
  constants,
  createHmac,
  createPublicKey,
  type KeyObject,
  type SignKeyObjectInput,
  sign,
  timingSafeEqual,
  type VerifyKeyObjectInput,
  verify,
} from "node:crypto";
import { decodeBase64Url } from "../../platform/base/index.ts";
import { readKey, readPublicKey, type TlsFile } from "../../platform/pem/index.ts";

interface SignMethod {
  readonly family: "RSA" | "ECDSA" | "EdDSA" | "HMAC";
  /** Node's name for the hash algorithm, or null if the signing method implies it. */
  readonly digest: string | null;
  /** Node's names for the type of the key and its curve. */
  readonly keyType: string;
  readonly curve?: string;
  readonly options?: Omit<SignKeyObjectInput, "key"> & Omit<VerifyKeyObjectInput, "key">;
}

const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
const rsa = { family: "RSA", keyType: "rsa" } as const;
const ecdsa = { family: "ECDSA", keyType: "ec", options: { dsaEncoding: "ieee-p1363" } } as const;
const hmac = { family: "HMAC", keyType: "secret" } as const;

const signMethods: Readonly<Record<string, SignMethod>> = {
  RS256: { ...rsa, digest: "sha256" },
  RS384: { ...rsa, digest: "sha384" },
  RS512: { ...rsa, digest: "sha512" },
  PS256: { ...rsa, digest: "sha256", options: pss },
  PS384: { ...rsa, digest: "sha384", options: pss },
  PS512: { ...rsa, digest: "sha512", options: pss },
  ES256: { ...ecdsa, digest: "sha256", curve: "prime256v1" },
  ES384: { ...ecdsa, digest: "sha384", curve: "secp384r1" },
  ES512: { ...ecdsa, digest: "sha512", curve: "secp521r1" },
  HS256: { ...hmac, digest: "sha256" },
  HS384: { ...hmac, digest: "sha384" },
  HS512: { ...hmac, digest: "sha512" },
  EdDSA: { family: "EdDSA", digest: null, keyType: "ed25519" },
};
export const signMethodNames: readonly string[] = Object.keys(signMethods);

/** The contents of the files. */
interface JwtKeyFiles {
  readonly publicKey: Buffer | undefined;
  readonly privateKey: Buffer | undefined;
}

const keyFile = (option: string): TlsFile => ({ path: option, setting: "--auth-token" });

/** Matching keys that sign and verify by one method. */
export class JwtKeys {
  readonly #name: string;
  readonly #method: SignMethod;
  readonly #private: KeyObject | Buffer | undefined;
  readonly #public: KeyObject | undefined;

  /** @throws {Error} if the method is unknown, a key is missing or of the wrong kind, or the two do not match */
  constructor(methodName: string, { publicKey, privateKey }: JwtKeyFiles) {
    const method = signMethods[methodName];
    if (method === undefined) {
      throw new Error(
        `auth: invalid auth signature method: ${JSON.stringify(methodName)}; expected one of ${signMethodNames.join(", ")}`,
      );
    }
    this.#name = methodName;
    this.#method = method;
    if (method.family === "HMAC") {
      if (!privateKey?.length) throw new Error("auth: missing key data; expected priv-key");
      this.#private = privateKey;
      return;
    }
    if (privateKey !== undefined) this.#private = this.#checkKeyType(readKey(keyFile("priv-key"), privateKey));
    const given = publicKey && this.#checkKeyType(readPublicKey(keyFile("pub-key"), publicKey));
    const own = this.#private && createPublicKey(this.#private as KeyObject);
    if (given !== undefined && own !== undefined && !given.equals(own)) {
      throw new Error("auth: public and private keys don't match");
    }
    this.#public = given ?? own;
    if (this.#public === undefined) {
      throw new Error("auth: missing key data; expected pub-key, priv-key, or both");
    }
  }

  #checkKeyType(key: KeyObject): KeyObject {
    const { keyType, curve } = this.#method;
    const found = [key.asymmetricKeyType, key.asymmetricKeyDetails?.namedCurve];
    if (found[0] === keyType && (curve === undefined || found[1] === curve)) return key;
    const actual = found.filter((part) => part !== undefined).join(" ");
    throw new Error(`a key of type ${actual} cannot be used with ${this.#name}`);
  }

  /** Without the private key, tokens can only be verified. */
  get canSign(): boolean {
    return this.#private !== undefined;
  }

  sign(claims: object): string {
    const head = encode(JSON.stringify({ alg: this.#name, typ: "JWT" }));
    const signed = `${head}.${encode(JSON.stringify(claims))}`;
    return `${signed}.${this.#signature(Buffer.from(signed)).toString("base64url")}`;
  }

  #signature(signed: Buffer): Buffer {
    const { digest, options } = this.#method;
    const key = this.#private!;
    return Buffer.isBuffer(key)
      ? createHmac(digest!, key).update(signed).digest()
      : sign(digest, signed, { key, ...options });
  }

  /** The claims if the signature is valid; undefined otherwise. */
  verify(token: string): Readonly<Record<string, unknown>> | undefined {
    const [head, body, signature, ...more] = token.split(".");
    if (head === undefined || body === undefined || signature === undefined) return undefined;
    if (more.length > 0 || decode(head)?.alg !== this.#name) return undefined;
    const proof = decodeBase64Url(signature);
    const isGenuine = proof !== undefined && this.#isGenuine(Buffer.from(`${head}.${body}`), proof);
    return isGenuine ? decode(body) : undefined;
  }

  #isGenuine(signed: Buffer, signature: Buffer): boolean {
    const { digest, options } = this.#method;
    if (this.#public !== undefined) {
      // Other implementations may sign with a longer PSS salt than necessary.
      const salt = options?.padding && { saltLength: constants.RSA_PSS_SALTLEN_AUTO };
      return verify(digest, signed, { key: this.#public, ...options, ...salt }, signature);
    }
    const wanted = this.#signature(signed);
    return wanted.length === signature.length && timingSafeEqual(wanted, signature);
  }
}

function encode(text: string): string {
  return Buffer.from(text).toString("base64url");
}

function decode(part: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, "base64url").toString());
    return typeof value === "object" && value !== null ? { ...value } : undefined;
  } catch {
    return undefined;
  }
}
