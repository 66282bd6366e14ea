// The routes under `/v1/keyspaces` from which the backups of single keyspaces read the history.

import {
  type ChangeService,
  encodeChangePage,
} from '../../../../lib/api/keyspace/change-service.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { GET, jsonResponse, nameOf, type Route } from '../../../server/routes/route.ts';
import { authorizeRead, binaryResponse } from './keyspace-routes.ts';

export function changeRoutes(changes: ChangeService): Route[] {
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
