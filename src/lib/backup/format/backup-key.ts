// The encryption key of a location, and all cryptography that uses it. Each purpose has its own
// subkey, derived with HKDF-SHA256.

import { createCipheriv, createDecipheriv, createHmac, hkdfSync } from 'node:crypto';
import { concatBytes, EMPTY, toHex, view } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { generateBytes, type Random } from '../../kernel/random.ts';

const SECRET_BYTES_MIN = 32;
const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** The subkeys live in closures, so that printing a key reveals nothing. */
export interface BackupKey {
  /** A public identifier, which distinguishes a wrong key from a corrupt object. */
  readonly id: string;
  /** Makes it harder to tell from chunk sizes whether a guessed set of keys is in the backup. */
  readonly boundarySeed: number;
  readonly chunks: Cipher;
  readonly manifests: Cipher;
  chunkId(content: Uint8Array): string;
}

export interface Cipher {
  /** Returns the nonce, the ciphertext and the tag. */
  encrypt(plaintext: Uint8Array, options: Authenticated & { readonly random: Random }): Uint8Array;
  /** Undefined if the authentication fails. */
  decrypt(stored: Uint8Array, options: Authenticated): Uint8Array | undefined;
}

interface Authenticated {
  readonly associatedData: Uint8Array;
}

/** Accepts random bytes, or their hex or base64. Throws INVALID_ARGUMENT. */
export function parseBackupKey(fileContent: Uint8Array): BackupKey {
  const secret = secretIn(fileContent);
  if (secret.length < SECRET_BYTES_MIN) {
    throw invalid(`The key has ${secret.length} bytes, but needs at least ${SECRET_BYTES_MIN}`);
  }
  const derive = (purpose: string): Buffer =>
    Buffer.from(hkdfSync('sha256', secret, EMPTY, `matrixkv backup 1 ${purpose}`, 32));
  const namingKey = derive('chunk id');
  return {
    id: toHex(derive('key id').subarray(0, 8)),
    boundarySeed: derive('boundaries').readUInt32BE(0),
    chunks: cipherWith(derive('chunk')),
    manifests: cipherWith(derive('manifest')),
    chunkId: (content) => createHmac('sha256', namingKey).update(content).digest('hex'),
  };
}

function secretIn(fileContent: Uint8Array): Uint8Array {
  const content = view(fileContent).toString('latin1');
  if (!/^[\t\n\r -~]*$/.test(content)) return fileContent;
  const text = content.trim().replaceAll(/[\r\n]/g, '');
  if (/^(?:[0-9a-f]{2})*$/i.test(text)) return Buffer.from(text, 'hex');
  // Node skips invalid characters, and would accept a passphrase or hex that has lost a digit.
  const secret = Buffer.from(text, 'base64');
  if (secret.toString('base64') === text) return secret;
  // HKDF does not slow down guessing, so it cannot protect a passphrase.
  throw invalid('The key is text, but neither base64 nor hex');
}

function cipherWith(key: Uint8Array): Cipher {
  return {
    encrypt(plaintext, { associatedData, random }) {
      const nonce = generateBytes(random, NONCE_BYTES);
      const cipher = createCipheriv(CIPHER, key, nonce).setAAD(associatedData);
      return concatBytes(nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag());
    },
    decrypt(stored, { associatedData }) {
      if (stored.length < NONCE_BYTES + TAG_BYTES) return undefined;
      const decipher = createDecipheriv(CIPHER, key, stored.subarray(0, NONCE_BYTES));
      decipher.setAAD(associatedData).setAuthTag(stored.subarray(-TAG_BYTES));
      const plaintext = decipher.update(stored.subarray(NONCE_BYTES, -TAG_BYTES));
      try {
        decipher.final();
        return plaintext;
      } catch {
        // `final` fails only if the tag does not match.
        return undefined;
      }
    },
  };
}

function invalid(problem: string): MatrixError {
  const text = `${problem}. Create a key with \`openssl rand -base64 32\``;
  return new MatrixError('INVALID_ARGUMENT', text);
}
