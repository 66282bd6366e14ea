// The two sides of `mkv keyspace copy` in simulated time, where a keyspace plays the etcd.

import assert from 'node:assert/strict';
import { type EtcdChannel, EtcdClient } from '../../../src/cli/keyspace/copy/etcd-client.ts';
import type { KeyspaceService } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../../src/lib/kernel/errors.ts';
import { CODE, EtcdError } from '../../../src/node/features/etcd/etcd-error.ts';
import type { startKeyspaces } from '../../node/cluster/keyspace-cluster.ts';

type Rig = Awaited<ReturnType<typeof startKeyspaces>>;
/** Runs in place of each call, and of each read of a stream. */
export type Hook = (call: () => Promise<unknown>, method: string) => Promise<unknown>;

const CODES: Readonly<Record<number, ErrorCode>> = {
  [CODE.invalidArgument]: 'INVALID_ARGUMENT',
  [CODE.notFound]: 'NOT_FOUND',
  [CODE.outOfRange]: 'HISTORY_GONE',
  [CODE.failedPrecondition]: 'PRECONDITION_FAILED',
};

export function hookedService({ cluster }: Rig, hook: Hook): KeyspaceService {
  const { keyspaces } = cluster.member('n4').node.etcd;
  return new Proxy(keyspaces, {
    get:
      (_, method: keyof KeyspaceService) =>
      (...args: unknown[]) =>
        hook(() => Reflect.apply(keyspaces[method], keyspaces, args), method),
  });
}

export function simulatedEtcd(
  rig: Rig,
  { keyspace, hook, prefix }: { keyspace: () => string; hook: Hook; prefix?: string | undefined },
): EtcdClient {
  const { clock } = rig.cluster.member('n4');
  const send = async (method: never, request: never): Promise<object> => {
    // These calls go below gRPC, which would reject the probe for the limit on requests.
    if (Object(request).key?.length > 2 ** 21) throw new MatrixError('TOO_LARGE', 'Too large');
    if (Object(method).name === 'MemberList') return { members: [] };
    const response = await rig
      .begin<never, { header: object }>(method, request, { keyspace: keyspace() })
      .catch((error: unknown) => {
        assert.ok(error instanceof EtcdError);
        throw new MatrixError(must(CODES[error.code], error.message), error.message);
      });
    // An etcd derives its cluster id from its flags, so a rebuilt one has the same.
    return { ...response, header: { ...response.header, clusterId: 1n } };
  };
  const channel: EtcdChannel = {
    call: (method, { request }) =>
      hook(() => send(method as never, request as never), method.name) as never,
    stream(method) {
      const { responses, send, abort } = rig.stream(method as never, { keyspace: keyspace() });
      const next = async (): Promise<unknown> => {
        while (responses.length === 0) await sleep(clock, 5);
        return responses.shift();
      };
      const read = () => hook(next, method.name) as never;
      return { send, end() {}, next: read, [Symbol.dispose]: abort };
    },
    close() {},
  };
  const target = { address: 'etcd:2379', secureContext: undefined, user: undefined, prefix };
  return new EtcdClient(target, 30_000, channel);
}
