// Requests that change Prophet's membership (ADR 0041). They respond with 202 once Prophet has
// committed the request; `GET /v1/cluster` shows the progress.

import { NODE_NAME, readHostPort } from '../../../../lib/kernel/cluster/node-names.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { formatHostPort } from '../../../../lib/kernel/quantity.ts';
import { flagField, parseFields, stringField } from '../../../server/routes/input/json-body.ts';
import {
  DELETE,
  jsonResponse,
  nameOf,
  POST,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../../../server/routes/route.ts';
import type { AdminService } from '../admin-service.ts';

const BODY_BYTES_MAX = 4096;
/** The maximum length of a DNS name. */
const HOST_LENGTH_MAX = 253;

export function memberRoutes(admin: AdminService): Route[] {
  return [
    {
      ...POST,
      path: '/v1/prophet/members',
      permission: 'admin',
      summary: 'Adds a member to Prophet: {"name":"node3","address":"10.0.0.4:9080"}',
      bodyBytesMax: BODY_BYTES_MAX,
      handle: (request) => add(admin, request),
    },
    {
      ...DELETE,
      path: '/v1/prophet/members/{name}',
      permission: 'admin',
      summary: 'Removes a member from Prophet',
      query: ['id', 'force'],
      handle: (request) => retire('remove', { admin, request }),
    },
    {
      ...POST,
      path: '/v1/prophet/members/{name}/replace',
      permission: 'admin',
      summary: 'Replaces a Prophet member that lost its disk: it rejoins under a new id',
      bodyBytesMax: BODY_BYTES_MAX,
      query: ['id'],
      handle: (request) => retire('replace', { admin, request }),
    },
  ];
}

async function add(admin: AdminService, request: RouteRequest): Promise<RouteResponse> {
  const body = parseFields(request.body, ['name', 'address', 'force']);
  const name = checkName(stringField(body, 'name'));
  const address = normalizeAddress(stringField(body, 'address'));
  const isForced = flagField(body, 'force');
  request.audit({ name, address, isForced });
  await admin.changeMember({ action: 'add', name, address, isForced }, request.context);
  return jsonResponse({ action: 'add', name, address }, 202);
}

async function retire(
  action: 'remove' | 'replace',
  { admin, request }: { readonly admin: AdminService; readonly request: RouteRequest },
): Promise<RouteResponse> {
  const name = checkName(nameOf(request));
  // An id in the body would be ignored, and the request could then hit the member's successor.
  if (request.body.length > 0) parseFields(request.body, []);
  const id = request.query.integer('id');
  if (id === 0) throw invalid('Parameter id is 0, but ids start at 1');
  const forced = action === 'remove' && request.query.flag('force') ? { isForced: true } : {};
  request.audit({ id, ...forced });
  await admin.changeMember({ action, name, id, ...forced }, request.context);
  return jsonResponse({ action, name }, 202);
}

function checkName(name: string): string {
  if (NODE_NAME.test(name)) return name;
  throw invalid(
    `${JSON.stringify(name)} is not a node name: use at most 63 letters, digits, dots and ` +
      'dashes, such as node3',
  );
}

function normalizeAddress(text: string): string {
  const parsed = readHostPort(text.trim());
  if (parsed === undefined || parsed.host.length > HOST_LENGTH_MAX) {
    throw invalid(
      `${JSON.stringify(text)} is not an address: use HOST:PORT with the node's peer port, ` +
        'such as 10.0.0.4:9080',
    );
  }
  if (parsed.host === '0.0.0.0' || parsed.host === '::') {
    throw invalid(`${text} is a wildcard address: use an address that other nodes can reach`);
  }
  return formatHostPort(parsed);
}
