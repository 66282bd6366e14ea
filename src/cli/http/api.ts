import { messageOf } from '../../lib/kernel/error-text.ts';
import { type JsonObject, objectsIn, parseObject, stringIn } from '../../lib/kernel/json-reader.ts';
import { CliError } from '../exit-codes.ts';
import type { ApiRequest } from './http-attempt.ts';
import type { HttpCaller } from './http-caller.ts';

const MEMBERS = '/v1/prophet/members';
const NO_RESPONSE: ReadonlySet<string> = new Set(['UNAVAILABLE', 'TIMEOUT', 'OVERLOADED']);

export class Api {
  readonly #caller: HttpCaller;

  constructor(caller: HttpCaller) {
    this.#caller = caller;
  }

  async cluster(): Promise<JsonObject> {
    return await this.#json({ method: 'GET', path: '/v1/cluster' });
  }

  /** The warning of the `tls` check, on the node that responded last. */
  async tlsWarning(): Promise<string | undefined> {
    const checks = await this.#followUp('/v1/health', (json) => objectsIn(json, 'checks'));
    const warning = checks?.find(({ name }) => name === 'tls')?.['warning'];
    return typeof warning === 'string' ? warning : undefined;
  }

  /** The security settings of all nodes. Undefined if the node does not report them. */
  authStatus(): Promise<JsonObject | undefined> {
    return this.#followUp('/v1/auth/status', (json, status) =>
      status === 200 && 'nodes' in json ? json : undefined,
    );
  }

  /**
   * Undefined if the cluster does not support restores. Throws if the shards do not respond in
   * time, because a restore that keeps them busy must not go unnoticed.
   */
  async restoreStatus(): Promise<JsonObject | undefined> {
    try {
      const json = await this.#json({ method: 'GET', path: '/v1/restore' });
      return 'state' in json ? json : undefined;
    } catch (error) {
      if (NO_RESPONSE.has(CliError.from(error).code)) throw error;
      return undefined;
    }
  }

  /** Like `restoreStatus`, but undefined unless the shards respond at once. */
  quickRestoreStatus(): Promise<JsonObject | undefined> {
    return this.#followUp('/v1/restore', (json, status) =>
      status === 200 && 'state' in json ? json : undefined,
    );
  }

  async stores(): Promise<readonly JsonObject[]> {
    const json = await this.#json({ method: 'GET', path: '/v1/stores' });
    return decode(() => objectsIn(json, 'stores'));
  }

  async shards({ isLocal }: { readonly isLocal: boolean }): Promise<readonly JsonObject[]> {
    const path = isLocal ? '/v1/shards?local=true' : '/v1/shards';
    const json = await this.#json({ method: 'GET', path });
    return decode(() => objectsIn(json, 'shards'));
  }

  /** Returns the newest events, oldest first, and the members whose events are missing. */
  async events(query: {
    readonly limit: number;
    readonly after?: string | undefined;
  }): Promise<JsonObject> {
    const after = query.after === undefined ? '' : `&after=${encodeURIComponent(query.after)}`;
    return await this.#json({ method: 'GET', path: `/v1/events?limit=${query.limit}${after}` });
  }

  async split(key: string): Promise<JsonObject> {
    const body = JSON.stringify({ key });
    return await this.#json({ method: 'POST', path: '/v1/shards/split', body, isIdempotent: true });
  }

  async setDraining(storeId: number, isDraining: boolean): Promise<void> {
    const method = isDraining ? 'POST' : 'DELETE';
    await this.#caller.call({ method, path: `/v1/stores/${storeId}/drain` });
  }

  /** Resolves with the address as Prophet stores it. */
  async addMember(member: {
    readonly name: string;
    readonly address: string;
    readonly force: boolean;
  }): Promise<string> {
    const body = JSON.stringify(member);
    const json = await this.#json({ method: 'POST', path: MEMBERS, body, isIdempotent: true });
    return decode(() => stringIn(json, 'address'));
  }

  /** The id prevents a retry from affecting the member's successor. */
  async retireMember(request: {
    readonly action: 'remove' | 'replace';
    readonly name: string;
    readonly id: number;
    readonly force: boolean;
  }): Promise<void> {
    const member = `${MEMBERS}/${encodeURIComponent(request.name)}`;
    const [method, path] =
      request.action === 'remove'
        ? (['DELETE', member] as const)
        : (['POST', `${member}/replace`] as const);
    const query = `id=${request.id}${request.force ? '&force=true' : ''}`;
    await this.#caller.call({ method, path: `${path}?${query}`, isIdempotent: true });
  }

  /** Undefined after any failure, because these are extras, and a proxy may not expose them. */
  async #followUp<Value>(
    path: string,
    read: (json: JsonObject, status: number) => Value,
  ): Promise<Value | undefined> {
    try {
      const { status, body } = await this.#caller.followUp(path);
      return read(parseObject(Buffer.from(body).toString('utf8')), status);
    } catch {
      return undefined;
    }
  }

  #json(request: ApiRequest): Promise<JsonObject> {
    return callJson(this.#caller, request);
  }
}

export async function callJson(caller: HttpCaller, request: ApiRequest): Promise<JsonObject> {
  const { body } = await caller.call(request);
  return decode(() => parseObject(Buffer.from(body).toString('utf8')));
}

/**
 * Reports a response of an unexpected shape, which means that the server is not a compatible node.
 */
export function decode<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new CliError(
      'failed',
      `The response is not a valid MatrixKV response: ${messageOf(error)}`,
    );
  }
}
