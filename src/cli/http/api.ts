import {
  EVENTS,
  type Events,
  HEALTH,
  KEYSPACE_USAGE,
  RESTORE,
  type Restore,
} from '../../lib/api/admin/activity.ts';
import { type AuthStatus, STATUS } from '../../lib/api/admin/auth.ts';
import {
  CLUSTER,
  type Cluster,
  type ListedStore,
  SHARD,
  type Shard,
  SPLIT,
  type Split,
  STORE,
} from '../../lib/api/admin/cluster.ts';
import { readKeyspaceSurvey } from '../../lib/api/keyspace/keyspace-codec.ts';
import { type SurveyedKeyspace, surveyed } from '../../lib/api/keyspace/keyspace-state.ts';
import { toHex, view } from '../../lib/kernel/bytes.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { type JsonObject, parseObject, stringIn, stringsIn } from '../../lib/kernel/json-reader.ts';
import { checked, type JsonOf, listOf, type Shape } from '../../lib/kernel/json-shape.ts';
import { CliError } from '../exit-codes.ts';
import type { ApiRequest } from './http-attempt.ts';
import type { HttpCaller } from './http-caller.ts';

const MEMBERS = '/v1/prophet/members';
const SURVEY = '/v1/keyspaces?partial=true';
const POST = { method: 'POST', isIdempotent: true } as const;
const USAGE = { keyspaces: listOf(KEYSPACE_USAGE), unreachable: stringsIn };
const NO_RESPONSE: ReadonlySet<string> = new Set(['UNAVAILABLE', 'TIMEOUT', 'OVERLOADED']);

export class Api {
  readonly #caller: HttpCaller;

  constructor(caller: HttpCaller) {
    this.#caller = caller;
  }

  cluster(): Promise<Cluster> {
    return this.#get('/v1/cluster', CLUSTER);
  }

  /** The warning of the `tls` check, on the node that responded last. */
  async tlsWarning(): Promise<string | undefined> {
    const health = await this.#followUp('/v1/health', HEALTH);
    return health?.checks.find(({ name }) => name === 'tls')?.warning;
  }

  /** The security settings of all nodes. Undefined if the node does not report them. */
  authStatus(): Promise<AuthStatus | undefined> {
    return this.#followUp('/v1/auth/status', STATUS);
  }

  /**
   * Undefined if a proxy does not expose the path. Throws if the shards do not respond in time,
   * because a restore that keeps them busy must not go unnoticed.
   */
  async restoreStatus(): Promise<Restore | undefined> {
    try {
      return await this.#get('/v1/restore', RESTORE);
    } catch (error) {
      if (NO_RESPONSE.has(CliError.from(error).code)) throw error;
      return undefined;
    }
  }

  /** Like `restoreStatus`, but undefined unless the shards respond at once. */
  quickRestoreStatus(): Promise<Restore | undefined> {
    return this.#followUp('/v1/restore', RESTORE);
  }

  /** Undefined after any failure, because a proxy may not expose `/v1/stats`. */
  keyspaceUsage(): Promise<JsonOf<typeof USAGE> | undefined> {
    return this.#get('/v1/stats', USAGE).catch(() => undefined);
  }

  async keyspaces(): Promise<readonly SurveyedKeyspace[]> {
    return await this.#keyspacesIn(await this.#caller.call({ method: 'GET', path: SURVEY }));
  }

  /** Like `keyspaces`, but a keyspace counts as unavailable unless it responds within a second. */
  async quickKeyspaces(): Promise<readonly SurveyedKeyspace[]> {
    return await this.#keyspacesIn(await this.#caller.followUp(SURVEY));
  }

  async stores(): Promise<readonly ListedStore[]> {
    return (await this.#get('/v1/stores', { stores: listOf(STORE) })).stores;
  }

  async shards({ isLocal }: { readonly isLocal: boolean }): Promise<readonly Shard[]> {
    const path = isLocal ? '/v1/shards?local=true' : '/v1/shards';
    return (await this.#get(path, { shards: listOf(SHARD) })).shards;
  }

  events(query: { readonly limit: number; readonly after?: string | undefined }): Promise<Events> {
    const after = query.after === undefined ? '' : `&after=${encodeURIComponent(query.after)}`;
    return this.#get(`/v1/events?limit=${query.limit}${after}`, EVENTS);
  }

  split(key: string): Promise<Split> {
    const body = JSON.stringify({ key });
    return callJson(this.#caller, { ...POST, path: '/v1/shards/split', body, shape: SPLIT });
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
    const request = { ...POST, path: MEMBERS, body: JSON.stringify(member) };
    return (await callJson(this.#caller, { ...request, shape: { address: stringIn } })).address;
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

  async #keyspacesIn({ body }: { readonly body: Uint8Array }): Promise<SurveyedKeyspace[]> {
    const survey = decodeJson(body, readKeyspaceSurvey);
    if (survey.unavailable.length === 0) return surveyed(survey);
    return await Promise.all([this.shards({ isLocal: false }), this.stores()]).then(
      ([shards, stores]) => surveyed(survey, { shards, stores }),
      () => surveyed(survey),
    );
  }

  /** Reads optional data. Undefined after any failure, because a proxy may not expose the path. */
  async #followUp<S extends Shape>(path: string, shape: S): Promise<JsonOf<S> | undefined> {
    try {
      const { status, body } = await this.#caller.followUp(path);
      return status === 200 ? parse(body, shape) : undefined;
    } catch {
      return undefined;
    }
  }

  #get<S extends Shape>(path: string, shape: S): Promise<JsonOf<S>> {
    return callJson(this.#caller, { method: 'GET', path, shape });
  }
}

export async function callJson<S extends Shape>(
  caller: HttpCaller,
  { shape, ...request }: ApiRequest & { readonly shape: S },
): Promise<JsonOf<S>> {
  return parse((await caller.call(request)).body, shape);
}

function parse<S extends Shape>(body: Uint8Array, shape: S): JsonOf<S> {
  return decodeJson(body, (json) => checked(json, shape));
}

export function decodeJson<T>(body: Uint8Array, read: (json: JsonObject) => T): T {
  return decode(() => read(parseObject(view(body).toString())));
}

/** Escapes every byte, for a key in a query. */
export function percentEncoded(bytes: Uint8Array): string {
  return toHex(bytes).replace(/../g, '%$&');
}

/** Runs `read`, which parses a response. If it throws, reports the response as invalid. */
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
