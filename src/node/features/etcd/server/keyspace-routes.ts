// `/v1/keyspaces` administers the keyspaces of the etcd API, and carries their backups and copies.

import { KEYSPACE_OWNER, type KeyspaceOwner } from '../../../../lib/api/admin/keyspace-owner.ts';
import {
  type ChangeService,
  encodeChangePage,
} from '../../../../lib/api/keyspace/change-service.ts';
import {
  CONTENT_BYTES_MAX,
  decodeKeyspaceContent,
  encodeKeyspaceLeases,
  encodeKeyspacePage,
} from '../../../../lib/api/keyspace/keyspace-codec.ts';
import { checkKeyspaceName } from '../../../../lib/api/keyspace/keyspace-name.ts';
import type {
  KeyspaceContent,
  KeyspaceCursor,
  KeyspaceImport,
  KeyspaceService,
  KeyspaceSettings,
  ReadLimit,
} from '../../../../lib/api/keyspace/keyspace-service.ts';
import {
  CLIENT_AUTHORITIES_BYTES_MAX,
  USERS_BYTES_MAX,
} from '../../../../lib/api/keyspace/keyspace-users.ts';
import { RESTORE_ID_LENGTH_MAX, RESTORES_MAX } from '../../../../lib/api/keyspace/restore-ids.ts';
import { checkBound } from '../../../../lib/api/kv/key-checks.ts';
import { authorizeKeyspace } from '../../../../lib/auth/keyspace-access.ts';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { isObject, type JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { authoritiesIn } from '../../../../lib/tls/chain.ts';
import type { FeatureApi } from '../../../server/feature-api.ts';
import {
  allowFields,
  optionalString,
  parseFields,
  stringField,
} from '../../../server/routes/input/json-body.ts';
import {
  DELETE,
  emptyResponse,
  GET,
  jsonResponse,
  nameOf,
  noContent,
  POST,
  type Route,
  type RouteRequest,
  type RouteResponse,
  rawResponse,
} from '../../../server/routes/route.ts';

const SETTINGS = ['quotaBytes', 'retentionMs', 'maxRequestBytes', 'maxTxnOps'];
const MODES = ['readOnly', 'authEnabled', 'revokeLogins'];
const JSON_BYTES_MAX = 4096;
const RESTORES_BYTES_MAX = RESTORES_MAX * (RESTORE_ID_LENGTH_MAX + 2);
const CHANGE = { ...POST, permission: 'admin' } as const;

export function keyspaceApi(keyspaces: KeyspaceService, changes: ChangeService): FeatureApi {
  return {
    routes: [
      ...administrationRoutes(keyspaces),
      ...contentRoutes(keyspaces),
      ...moveRoutes(keyspaces),
      ...changeRoutes(changes),
    ],
  };
}

function administrationRoutes(keyspaces: KeyspaceService): Route[] {
  return [
    {
      ...GET,
      path: '/v1/keyspaces',
      permission: 'monitor',
      summary: 'Lists the keyspaces of the etcd API: ?partial=',
      query: ['partial'],
      // A partial list is opt-in, or an older mkv would silently leave keyspaces out of a backup.
      handle: async ({ query, context }) =>
        jsonResponse(
          query.flag('partial')
            ? await keyspaces.survey(context)
            : { keyspaces: await keyspaces.list(context) },
        ),
    },
    {
      ...CHANGE,
      path: '/v1/keyspaces',
      summary:
        'Creates a keyspace: {"name", "from"?, "replace"?, "restores"?, "clientAuthorities"?, "owner"?}, and the limits of /configure',
      bodyBytesMax: JSON_BYTES_MAX + 2 * (CLIENT_AUTHORITIES_BYTES_MAX + RESTORES_BYTES_MAX),
      handle: async ({ body, context, audit }) => {
        const json = parseFields(body, [
          'name',
          'from',
          'replace',
          'restores',
          'clientAuthorities',
          'readOnly',
          'owner',
          ...SETTINGS,
        ]);
        const from = 'from' in json && { from: readImport(json['from']) };
        const replace = 'replace' in json && { replace: booleanField(json, 'replace') };
        const request = {
          name: stringField(json, 'name'),
          ...readSettings(json),
          ...from,
          ...replace,
        };
        const owner = 'owner' in json ? readOwner(json['owner']) : undefined;
        const { name, ...details } = request;
        const pem = optionalString(json, 'clientAuthorities');
        audit({ keyspace: name, ...details, ...auditedAuthorities(pem), ...auditedOwner(owner) });
        const inheritance = {
          ...(pem !== undefined && { clientAuthorities: pem }),
          ...('readOnly' in json && { readOnly: booleanField(json, 'readOnly') }),
          ...(owner && { owner }),
          ...('restores' in json && { restores: stringsField(json, 'restores') }),
        };
        return jsonResponse(await keyspaces.create({ ...request, ...inheritance }, context), 201);
      },
    },
    {
      ...GET,
      path: '/v1/keyspaces/{name}',
      permission: 'authenticated',
      summary: 'The settings, size and revision of a keyspace',
      handle: async (request) =>
        jsonResponse(await keyspaces.status(nameOf(request), authorizeRead(request, 'monitor'))),
    },
    {
      ...CHANGE,
      path: '/v1/keyspaces/{name}/configure',
      summary:
        'Changes the settings of a keyspace: {"quotaBytes"?, "retentionMs"?, "maxRequestBytes"?, "maxTxnOps"?, "readOnly"?, "authEnabled"?, "clientAuthorities"?, "owner"?, "revokeLogins"?}',
      bodyBytesMax: JSON_BYTES_MAX + 2 * CLIENT_AUTHORITIES_BYTES_MAX,
      handle: async (request) => {
        const json = parseFields(request.body, [
          ...SETTINGS,
          ...MODES,
          'clientAuthorities',
          'owner',
        ]);
        const modes = MODES.filter((one) => one in json).map((one) => [
          one,
          booleanField(json, one),
        ]);
        const pem = optionalString(json, 'clientAuthorities');
        const plain = { ...readSettings(json), ...Object.fromEntries(modes) };
        const given = json['owner'];
        const owner = given === undefined || given === null ? given : readOwner(given);
        request.audit({ ...plain, ...auditedAuthorities(pem), ...auditedOwner(owner) });
        const settings = {
          ...plain,
          ...(pem !== undefined && { clientAuthorities: pem }),
          ...(owner !== undefined && { owner }),
        };
        const name = nameOf(request);
        return jsonResponse(await keyspaces.configure({ name, ...settings }, request.context));
      },
    },
    {
      ...DELETE,
      path: '/v1/keyspaces/{name}',
      permission: 'admin',
      summary: 'Deletes a keyspace with all its keys, and every permission for it',
      handle: noContent((request) => keyspaces.delete(nameOf(request), request.context)),
    },
    {
      ...CHANGE,
      path: '/v1/keyspaces/{name}/give-up',
      summary: 'Deletes a keyspace that has lost its quorum',
      handle: noContent((request) => keyspaces.giveUp(nameOf(request), request.context)),
    },
  ];
}

function contentRoutes(keyspaces: KeyspaceService): Route[] {
  return [
    {
      ...GET,
      path: '/v1/keyspaces/{name}/keys',
      permission: 'authenticated',
      summary: 'Reads one binary page of a keyspace: ?revision=&after=',
      query: ['revision', 'after'],
      isRaw: true,
      handle: (request) => {
        const limit = authorizeRead(request, 'admin');
        const query = { name: nameOf(request), after: cursorOf(request) };
        return binaryResponse(request, async () =>
          encodeKeyspacePage(await keyspaces.read(query, limit)),
        );
      },
    },
    {
      ...GET,
      path: '/v1/keyspaces/{name}/leases',
      permission: 'authenticated',
      summary: 'Reads the leases of a keyspace, in binary',
      isRaw: true,
      handle: (request) => {
        const limit = authorizeRead(request, 'admin');
        return binaryResponse(request, async () =>
          encodeKeyspaceLeases(await keyspaces.leases(nameOf(request), limit)),
        );
      },
    },
    {
      ...GET,
      path: '/v1/keyspaces/{name}/users',
      permission: 'authenticated',
      summary: 'Reads the users and roles of a keyspace, with their password hashes, in binary',
      isRaw: true,
      handle: (request) => {
        const limit = authorizeRead(request, 'admin');
        return binaryResponse(request, () => keyspaces.users(nameOf(request), limit));
      },
    },
    {
      ...GET,
      path: '/v1/keyspaces/{name}/authorities',
      permission: 'authenticated',
      summary: 'Reads the client authorities of a keyspace, in PEM',
      handle: async (request) => {
        const limit = authorizeRead(request, 'admin');
        return jsonResponse({
          clientAuthorities: await keyspaces.authorities(nameOf(request), limit),
        });
      },
    },
    {
      ...CHANGE,
      path: '/v1/keyspaces/{name}/load',
      summary:
        'Stores the leases and keys in the body in a loading keyspace or a replacement: ?source=',
      query: ['source'],
      bodyBytesMax: CONTENT_BYTES_MAX,
      handle: noContent((request) =>
        keyspaces.load({ ...loadOf(request), ...readContent(request.body) }, request.context),
      ),
    },
    {
      ...CHANGE,
      path: '/v1/keyspaces/{name}/discard',
      summary: 'Deletes a keyspace only if it is still loading, or else its replacement: ?source=',
      query: ['source'],
      handle: noContent((request) => keyspaces.discard(loadOf(request), request.context)),
    },
    {
      ...CHANGE,
      path: '/v1/keyspaces/{name}/open',
      summary:
        'Opens a loaded keyspace to clients, or switches to its replacement, with any users in the body: ?source=',
      query: ['source'],
      bodyBytesMax: USERS_BYTES_MAX,
      handle: noContent((request) =>
        keyspaces.open({ ...loadOf(request), users: request.body }, request.context),
      ),
    },
  ];
}

function moveRoutes(keyspaces: KeyspaceService): Route[] {
  return [
    {
      ...CHANGE,
      path: '/v1/keyspaces/{name}/amend',
      summary:
        'Replaces or deletes leases and keys of a loading keyspace: ?source=&sequence=&revision=',
      query: ['source', 'sequence', 'revision'],
      bodyBytesMax: CONTENT_BYTES_MAX,
      handle: async (request) => {
        const { query, body, context } = request;
        const [sequence, revision] = [query.integer('sequence'), query.integer('revision')];
        if (!sequence || revision === undefined)
          throw invalid('Parameters sequence, from 1, and revision are required');
        await keyspaces.amend(
          { ...loadOf(request), sequence, revision, ...readContent(body) },
          context,
        );
        return emptyResponse(204);
      },
    },
    {
      ...GET,
      path: '/v1/keyspaces/{name}/loaded',
      permission: 'admin',
      summary: 'Reads one binary page of a loading keyspace: ?source=&after=',
      query: ['source', 'after'],
      isRaw: true,
      handle: (request) => {
        const lastKey = request.query.bytes('after') ?? EMPTY;
        checkBound(lastKey);
        const query = { ...loadOf(request), lastKey };
        return binaryResponse(request, async () =>
          encodeKeyspacePage(await keyspaces.readLoaded(query, request.context)),
        );
      },
    },
  ];
}

/** Throws unless the caller has this permission, or the one for the keyspace. */
function authorizeRead(request: RouteRequest, permission: 'monitor' | 'admin'): ReadLimit {
  const { context } = request;
  const { credential } = context;
  if (credential.allows(permission)) return context;
  const name = checkKeyspaceName(nameOf(request));
  authorizeKeyspace(credential, name);
  return { ...context, isTenantAllowed: () => credential.mayUseKeyspace(name) };
}

/** Calls `read` again once there is memory for a body that did not fit (ADR 0037). */
async function binaryResponse(
  { context }: RouteRequest,
  read: () => Promise<Uint8Array>,
): Promise<RouteResponse> {
  const { budget } = context;
  const counted = async (): Promise<Uint8Array> => {
    const body = await read();
    budget?.claim(body.length);
    return body;
  };
  const body = await (budget?.run(counted, context) ?? counted());
  return rawResponse(body, { 'content-type': 'application/octet-stream' });
}

/** Only the fingerprints, because the PEM text may also hold a private key. */
function auditedAuthorities(pem: string | undefined): { readonly clientAuthorities?: string } {
  if (pem === undefined) return {};
  const fingerprints = authoritiesIn(pem).map((one) => one.fingerprint);
  return { clientAuthorities: fingerprints.join() };
}

function auditedOwner(owner: KeyspaceOwner | null | undefined): Record<string, string | boolean> {
  return owner === undefined ? {} : { owner: owner?.uid ?? '', released: owner?.released ?? false };
}

function loadOf(request: RouteRequest): { readonly name: string; readonly source: string } {
  return { name: nameOf(request), source: request.query.requiredText('source') };
}

function cursorOf({ query }: RouteRequest): KeyspaceCursor | undefined {
  const [revision, lastKey] = [query.integer('revision'), query.bytes('after')];
  if (revision === undefined && lastKey === undefined) return undefined;
  if (revision === undefined || lastKey === undefined)
    throw invalid('Parameters revision and after must be given together');
  checkBound(lastKey);
  return { revision, lastKey };
}

function readSettings(json: JsonObject): Partial<KeyspaceSettings> {
  const given = SETTINGS.filter((name) => name in json);
  return Object.fromEntries(given.map((name) => [name, integerField(json, name)]));
}

function readImport(json: unknown): KeyspaceImport {
  if (!isObject(json)) throw invalid('Field "from" is not an object');
  allowFields(json, ['source', 'revision']);
  return { source: stringField(json, 'source'), revision: integerField(json, 'revision') };
}

function readOwner(json: unknown): KeyspaceOwner {
  if (!isObject(json)) throw invalid('Field "owner" is not an object');
  allowFields(json, Object.keys(KEYSPACE_OWNER));
  const [uid, firstUid] = [stringField(json, 'uid'), stringField(json, 'firstUid')];
  return { uid, firstUid, released: booleanField(json, 'released') };
}

function integerField(json: JsonObject, name: string): number {
  const value = json[name];
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw invalid(`Field "${name}" is not a non-negative integer`);
}

function stringsField(json: JsonObject, name: string): string[] {
  const value = json[name];
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value;
  throw invalid(`Field "${name}" is not a list of strings`);
}

function booleanField(json: JsonObject, name: string): boolean {
  const value = json[name];
  if (typeof value === 'boolean') return value;
  throw invalid(`Field "${name}" is not true or false`);
}

function readContent(body: Uint8Array): KeyspaceContent {
  try {
    return decodeKeyspaceContent(body);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new MatrixError('INVALID_ARGUMENT', `Body is invalid: ${error.message}`, {
      cause: error,
    });
  }
}

/** The backups of single keyspaces read the history from these. */
function changeRoutes(changes: ChangeService): Route[] {
  return [
    {
      ...GET,
      path: '/v1/keyspaces/{name}/cluster',
      permission: 'authenticated',
      summary: 'Identifies the cluster to the backup of a keyspace, which need not exist',
      handle: async (request) =>
        jsonResponse(await changes.identify(nameOf(request), authorizeRead(request, 'monitor'))),
    },
    {
      ...GET,
      path: '/v1/keyspaces/{name}/head',
      permission: 'authenticated',
      summary: 'The newest revision of a keyspace, with the time, its epochs and its config tag',
      handle: async (request) =>
        jsonResponse(await changes.head(nameOf(request), authorizeRead(request, 'monitor'))),
    },
    {
      ...GET,
      path: '/v1/keyspaces/{name}/changes',
      permission: 'authenticated',
      summary: 'Reads one binary page of the changes of a keyspace: ?revision=&skip=&last=&epoch=',
      query: ['revision', 'skip', 'last', 'epoch'],
      isRaw: true,
      handle: (request) => {
        const limit = authorizeRead(request, 'admin');
        const { query } = request;
        const [revision, lastRevision] = [query.integer('revision'), query.integer('last')];
        if (revision === undefined || lastRevision === undefined)
          throw invalid('Parameters revision and last are required');
        const from = { revision, subRevision: query.integer('skip') ?? 0 };
        const epoch = query.text('epoch');
        return binaryResponse(request, async () =>
          encodeChangePage(
            await changes.read({ name: nameOf(request), from, lastRevision, epoch }, limit),
          ),
        );
      },
    },
  ];
}
