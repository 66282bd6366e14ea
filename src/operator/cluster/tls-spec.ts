// The types of `spec.tls` and `status.tls`, and the reader of the former.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import { count, duration, fail, HOUR_MS, list, part, text } from './spec-fields.ts';

/** From the weakest to the strongest. Two nodes can communicate only in equal or adjacent modes. */
export const TLS_MODES = ['Off', 'Prefer', 'Require'] as const;
export type TlsMode = (typeof TLS_MODES)[number];

/** The holders of the certificates that the operator manages. */
export const HOLDERS = ['node', 'operator', 'monitor'] as const;
export type Holder = (typeof HOLDERS)[number];

export interface TlsSpec {
  readonly mode: Exclude<TlsMode, 'Off'>;
  /** Additional names for the node certificate. */
  readonly hosts: readonly string[];
  readonly durationMs: number;
  readonly authorityGeneration: number;
  readonly trustOverlapMs: number;
  /** If undefined, the operator is the authority. */
  readonly issuerRef:
    | { readonly name: string; readonly kind: string; readonly group: string }
    | undefined;
  readonly networkPolicy: { readonly isEnabled: boolean; readonly clients: readonly JsonObject[] };
  /** The fields as the user wrote them. */
  readonly source: JsonObject;
}

export type RotationStep = 'Trusting' | 'Switching' | 'Retiring';

export interface AuthorityStatus {
  readonly fingerprint: string;
  readonly expiresAt: string;
  readonly trustedSince: string;
  readonly unusedSince?: string;
}

export interface TlsStatus {
  readonly mode: TlsMode;
  readonly audience: string;
  readonly expiresAt?: string;
  readonly rotation?: RotationStep;
  readonly authorities: readonly AuthorityStatus[];
}

export function readTlsSpec(tls: JsonObject): TlsSpec {
  const issuer = tls['issuerRef'];
  const networkPolicy = part(tls, 'networkPolicy');
  return {
    mode: tls['mode'] === 'Prefer' ? 'Prefer' : 'Require',
    hosts: list(tls, 'hosts').map(String),
    durationMs: duration(tls, 'spec.tls.certificateDuration') ?? 2160 * HOUR_MS,
    authorityGeneration: count(tls, 'authorityGeneration') ?? 1,
    trustOverlapMs: duration(tls, 'spec.tls.trustOverlap') ?? 24 * HOUR_MS,
    issuerRef: isObject(issuer)
      ? {
          name: text(issuer, 'name') ?? fail('spec.tls.issuerRef.name is missing'),
          kind: text(issuer, 'kind') ?? 'Issuer',
          group: text(issuer, 'group') ?? 'cert-manager.io',
        }
      : undefined,
    networkPolicy: {
      isEnabled: networkPolicy['enabled'] !== false,
      clients: list(networkPolicy, 'clients').filter(isObject),
    },
    source: tls,
  };
}
