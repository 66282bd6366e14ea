// A proxy for one node that occasionally returns a stale read: the first value that it saw for the
// key. It forwards everything else unchanged, over HTTP and gRPC.

import { createServer, request } from 'node:http';
import { type Client, connect } from '../../../src/client/connect.ts';
import type {
  GetResult,
  KeyWrite,
  ScanRequest,
  WriteResult,
} from '../../../src/lib/api/kv/kv-types.ts';
import { EMPTY, toMapKey } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { NOOP_EVENTS } from '../../../src/lib/wire/streams/link.ts';
import { TcpWire } from '../../../src/node/core/transport/tcp-wire.ts';
import type { KvService } from '../../../src/node/features/kv/kv-service.ts';
import { Admission } from '../../../src/node/server/admission.ts';
import { ClientStream } from '../../../src/node/server/grpc/client-stream.ts';
import { GrpcKv } from '../../../src/node/server/grpc/grpc-kv.ts';
import { DEFAULT_SERVER_LIMITS } from '../../../src/node/server/limits.ts';
import { RequestMetrics } from '../../../src/node/server/request-metrics.ts';
import { SharedPort } from '../../../src/node/server/shared-port.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';

export interface StaleProxy {
  readonly url: string;
  /** The number of stale reads so far. */
  lies(): number;
  close(): Promise<void>;
}

/** Every n-th read of a key that has changed returns the stale value. */
const LIE_EVERY = 5;

export async function startStaleProxy(node: string): Promise<StaleProxy> {
  const clock = new SystemClock();
  const kv = await connect({ endpoints: [node], discover: false });
  const liar = new Liar(kv);
  const limits = DEFAULT_SERVER_LIMITS;
  const access = openAccess();
  const streams = {
    access,
    clusterId: await clusterIdOf(node),
    clock,
    observer: NOOP_OBSERVER,
    limits,
    kv: new GrpcKv({ kv: liar, access, clock, limits }),
    admission: new Admission(limits),
    requests: new RequestMetrics(NOOP_OBSERVER.metrics),
    places: { places: async () => [{ start: EMPTY, end: EMPTY, address: '' }] },
  };
  const wire = new TcpWire({ clock });
  await wire.listen('127.0.0.1:0', {
    onExchange: () => NOOP_EVENTS,
    onSnapshot: () => NOOP_EVENTS,
    onOperations: (link) => new ClientStream(link, streams),
  });
  const server = createServer((incoming, response) => {
    const { method = 'GET', url = '/', headers } = incoming;
    const outgoing = request(`${node}${url}`, { method, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 0, answer.headers);
      answer.pipe(response);
    });
    outgoing.on('error', () => response.destroy());
    incoming.pipe(outgoing);
  });
  const port = new SharedPort({
    server,
    clock,
    acceptHttp2: (socket, protocol) => wire.accept(socket, protocol),
  });
  await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
  const address = server.address();
  if (typeof address !== 'object' || address === null) throw new Error('The proxy has no port');
  return {
    url: `http://127.0.0.1:${address.port}`,
    lies: () => liar.lies,
    close: async () => {
      server.close();
      server.closeAllConnections();
      await Promise.all([port.close(), wire.close(), kv.close()]);
    },
  };
}

async function clusterIdOf(node: string): Promise<string> {
  const { clusterId } = await (await fetch(`${node}/v1/cluster`)).json();
  return String(clusterId);
}

/** Forwards calls to the node, and injects the stale reads. */
class Liar implements KvService {
  readonly #kv: Client;
  readonly #first = new Map<string, GetResult>();
  #changed = 0;
  lies = 0;

  constructor(kv: Client) {
    this.#kv = kv;
  }

  async get(key: Uint8Array): Promise<GetResult> {
    const item = await this.#kv.get(key);
    if (item === undefined) return { found: false };
    const now = { found: true, value: item.value, version: item.version } as const;
    const old = this.#first.get(toMapKey(key));
    if (old === undefined) this.#first.set(toMapKey(key), now);
    if (old?.found !== true || old.version === now.version) return now;
    this.#changed += 1;
    if (this.#changed % LIE_EVERY !== 0) return now;
    this.lies += 1;
    return old;
  }

  put(write: Omit<Extract<KeyWrite, { type: 'put' }>, 'type'>): Promise<WriteResult> {
    const { key, value, precondition: onlyIf } = write;
    return this.#kv.put(key, value, onlyIf && { onlyIf });
  }

  delete({ key, precondition: onlyIf }: Omit<KeyWrite, 'type'>): Promise<WriteResult> {
    return this.#kv.delete(key, onlyIf && { onlyIf });
  }

  async scan(scan: ScanRequest) {
    const items = [];
    for await (const item of this.#kv.scan(scan)) items.push(item);
    return { items };
  }

  batch(writes: readonly KeyWrite[]) {
    return this.#kv.batch(
      writes.map(({ precondition: onlyIf, ...write }) => ({ ...write, onlyIf, lease: undefined })),
    );
  }

  readonly count = () => Promise.reject(new MatrixError('UNSUPPORTED', 'Not proxied'));
  readonly deleteRange = this.count;
  readonly grant = this.count;
  readonly renew = this.count;
  readonly revoke = this.count;
  readonly listLeases = this.count;
  readonly showLease = this.count;
  readonly watch = this.count;
}
