// The authenticator for all protocols. It turns a request's bearer token, or else its connection's
// certificate, into a Credential. A wrong token never falls back to the certificate.

import { isBearerToken, TOKEN_LENGTH_MAX } from '../kernel/bearer-token.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Logger, Observer } from '../kernel/observer.ts';
import { AuditLog } from './audit-log.ts';
import { type ClientSocket, type Denial, denial, type Proof, type Verifiers } from './caller.ts';
import { type Claim, Credential, type CredentialHost } from './credential.ts';
import { TOKEN_PREFIX, tokenId } from './policy.ts';
import { PolicyIndex } from './policy-index.ts';
import type { PolicySource } from './policy-source.ts';
import { hashToken } from './token-secret.ts';

export interface AccessControlOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  /** Defaults to the observer's log. */
  readonly auditLog?: Logger | undefined;
  /** Absent without `--auth`, in which case everything is allowed. */
  readonly policy?: PolicySource | undefined;
  /** Called for every request of a node without `--auth`. */
  readonly lockout?: CredentialHost['lockout'] | undefined;
  readonly verifiers?: Verifiers | undefined;
}

/** The credentials of one connection. */
export interface ClientConnection {
  /** The credential for a request with this `authorization` header. The last one is cached. */
  credentialOf(authorization: string | undefined): Credential;
  /** A certificate that is not `current` needs a reconnect. Any token counts as `current`. */
  certificateState(authorization?: string): CertificateState;
  /**
   * Returns a credential that another verifier checks. A verdict on a certificate becomes the
   * connection's certificate state. If the verdict is undefined, the cluster's own applies.
   */
  delegate(
    method: 'token' | 'certificate',
    verdict: Promise<Proof | Denial | undefined>,
  ): Credential;
}

/**
 * A client presents its certificate only when it connects, and may have renewed it since. An
 * `outdated` one was accepted, but expires soon or is no longer trusted. Having none is `current`.
 */
export type CertificateState = 'current' | 'outdated' | 'rejected';

const BEARER = /^bearer +(\S+)$/i;
/** A stream can send a token of any size, which the connection must not keep. */
const AUTHORIZATION_LENGTH_MAX = 'Bearer '.length + TOKEN_LENGTH_MAX;
/** A rejected service account token is verified again after this time, as the keys may change. */
const REJECTION_KEPT_MS = 1000;
const OUTDATED_MS = 60_000;

const UNCHECKED: Claim = { type: 'unchecked' };
const MISSING = denial(
  'missing',
  'This cluster requires credentials: send a bearer token, or connect with a client certificate',
);
const MALFORMED = denial(
  'invalid',
  `The credentials are malformed: expected Bearer and a token of at most ${TOKEN_LENGTH_MAX} characters, without spaces`,
);
const NOT_AN_API_TOKEN = denial(
  'invalid',
  `The token does not start with ${TOKEN_PREFIX}, and this node accepts no service account tokens: use \`mkv token create\`, or set --service-account-keys`,
);
const EXPOSED = denial(
  'plaintext',
  'The API token was sent without TLS, so others may have read it: revoke it with `mkv token revoke`, and connect with TLS',
);

export class AccessControl {
  readonly #options: AccessControlOptions;
  readonly #audit: AuditLog;
  readonly #connections = new WeakMap<ClientSocket, ClientConnection>();
  #index: PolicyIndex | undefined;

  constructor(options: AccessControlOptions) {
    const { clock, observer, auditLog = observer.log } = options;
    this.#options = options;
    this.#audit = new AuditLog({ clock, log: auditLog, metrics: observer.metrics });
  }

  get isEnabled(): boolean {
    return this.#options.policy !== undefined;
  }

  /** Returns the socket's cached ClientConnection, which all requests on the socket share. */
  connectionOf(socket: ClientSocket): ClientConnection {
    let connection = this.#connections.get(socket);
    if (connection === undefined) {
      connection = this.connect(socket);
      this.#connections.set(socket, connection);
    }
    return connection;
  }

  /** Reads the socket at once, and does not keep it. */
  connect(socket: ClientSocket): ClientConnection {
    const { clock, verifiers } = this.#options;
    const isEncrypted = socket.encrypted === true;
    const host: CredentialHost = {
      clock,
      audit: this.#audit,
      address: socket.remoteAddress,
      policy: () => this.#currentPolicy(),
      lockout: () => this.#options.lockout?.(),
      onRevoked: () => {
        stateOf = () => 'rejected';
      },
    };
    const ownClaim = this.isEnabled ? (verifiers?.certificate?.(socket) ?? MISSING) : UNCHECKED;
    const withoutToken = new Credential(ownClaim, host);
    let stateOf = trackCertificate(ownClaim, clock);
    let last: CachedCredential | undefined;
    return {
      certificateState: (authorization) => (authorization === undefined ? stateOf() : 'current'),
      delegate: (method, verdict) => {
        const settle = (claim: Claim = ownClaim): Claim => {
          if (method === 'certificate') stateOf = trackCertificate(claim, clock);
          return claim;
        };
        return new Credential(verdict.then(settle), host);
      },
      credentialOf: (authorization) => {
        if (authorization === undefined) return withoutToken;
        if (authorization.length > AUTHORIZATION_LENGTH_MAX) {
          return new Credential(this.isEnabled ? MALFORMED : UNCHECKED, host);
        }
        const isCached = last?.authorization === authorization && !isStale(last, clock);
        if (last !== undefined && isCached) return last.credential;
        const claim = this.#claimOf(authorization, { isEncrypted });
        const cached: CachedCredential = { authorization, credential: new Credential(claim, host) };
        void Promise.resolve(claim).then(({ type }) => {
          if (type === 'denial') cached.rejectedAt = clock.now();
        });
        last = cached;
        return cached.credential;
      },
    };
  }

  /**
   * Logs the id of an API token that has arrived in plain text at a port that requires TLS, and
   * returns the advice for its sender. Ignores other credentials.
   */
  auditExposure(
    { remoteAddress: address }: ClientSocket,
    authorization: string,
  ): string | undefined {
    const token = tokenIn(authorization);
    if (token?.startsWith(TOKEN_PREFIX) !== true) return undefined;
    const id = tokenId({ hash: hashToken(token) });
    this.#audit.denied({ method: 'token', tokenId: id, address, result: 'UNSUPPORTED' }, EXPOSED);
    return EXPOSED.text;
  }

  close(): void {
    this.#audit.flush();
  }

  #claimOf(
    authorization: string,
    { isEncrypted }: { readonly isEncrypted: boolean },
  ): Claim | Promise<Claim> {
    const token = tokenIn(authorization);
    const isApiToken = token?.startsWith(TOKEN_PREFIX) === true;
    if (isApiToken && !isEncrypted) return { ...EXPOSED, hash: hashToken(token) };
    if (!this.isEnabled) return UNCHECKED;
    if (token === undefined || !isBearerToken(token)) return MALFORMED;
    if (isApiToken) return { type: 'token', hash: hashToken(token) };
    return this.#options.verifiers?.serviceAccounts?.verify(token) ?? NOT_AN_API_TOKEN;
  }

  #currentPolicy(): PolicyIndex | string {
    const policy = this.#options.policy?.policy;
    const problem = this.#options.policy?.problem;
    if (policy === undefined || problem !== undefined)
      return problem ?? 'This node has no access policy';
    if (this.#index?.policy !== policy) this.#index = new PolicyIndex(policy);
    return this.#index;
  }
}

/** A certificate is outdated a minute before it expires, or after half of its remaining time. */
export function outdatedAtOf(expiresAt: number, clock: Clock): number {
  return expiresAt - Math.min(OUTDATED_MS, (expiresAt - clock.wallNow()) / 2);
}

function trackCertificate(claim: Claim, clock: Clock): () => CertificateState {
  if (claim.type === 'denial' && claim !== MISSING) return () => 'rejected';
  if (claim.type !== 'proof') return () => 'current';
  const outdatedAt = outdatedAtOf(claim.expiresAt, clock);
  return () => (clock.wallNow() < outdatedAt && claim.isTrusted() ? 'current' : 'outdated');
}

interface CachedCredential {
  readonly authorization: string;
  readonly credential: Credential;
  rejectedAt?: number;
}

function isStale({ rejectedAt }: CachedCredential, clock: Clock): boolean {
  return rejectedAt !== undefined && clock.now() - rejectedAt >= REJECTION_KEPT_MS;
}

function tokenIn(authorization: string): string | undefined {
  return BEARER.exec(authorization.trim())?.[1];
}
