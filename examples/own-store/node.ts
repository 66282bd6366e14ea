// One node: the core on a real disk and network, with this store's machine, operations and routes.

import { createServer } from 'node:http';
import { SystemClock } from '../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../src/lib/kernel/observer.ts';
import { SystemRandom } from '../../src/lib/kernel/random.ts';
import { parseConfig } from '../../src/node/config/config.ts';
import { ShardAccess } from '../../src/node/core/store/shard-access.ts';
import { NodeTransport } from '../../src/node/core/transport/node-transport.ts';
import { TcpWire } from '../../src/node/core/transport/tcp-wire.ts';
import { CoreNode, openIdentity } from '../../src/node/wiring/core-node.ts';
import { openDataDirectory } from '../../src/node/wiring/data-directory.ts';
import { KIND } from './machine.ts';
import { DELETE, GET, PUT } from './operations.ts';
import { routesOf } from './routes.ts';

// A node that main.ts has started ends with it.
process.on('disconnect', () => process.exit());
if (process.connected === false) process.exit();

const { PORT = '4100', DATA = '.own-store' } = process.env;
const index = Number(process.argv[2]);
const peerAddress = (node: number): string => `127.0.0.1:${Number(PORT) + 1000 + node}`;
// The first three nodes also run Prophet, which replaces the replicas of a store that is down.
const flags = [
  `--name=node${index}`,
  '--cluster-id=own-store',
  `--data-dir=${DATA}/node${index}`,
  `--http=127.0.0.1:${Number(PORT) + index}`,
  `--listen=${peerAddress(index)}`,
  `--roles=${index < 3 ? 'prophet,data' : 'data'}`,
  `--initial-prophet=${[0, 1, 2].map((node) => `node${node}=${peerAddress(node)}`)}`,
  '--store-down-after=5s',
  '--ballast=0',
];
const config = { ...parseConfig(flags, {}), version: 'own-store' };

function onFatal(error: unknown): never {
  console.error(config.name, error);
  process.exit(1);
}

const report = (fields: object, text: string): void => console.error(config.name, text, fields);
const observer = { ...NOOP_OBSERVER, log: { ...NOOP_OBSERVER.log, error: report } };
const host = { clock: new SystemClock(), random: new SystemRandom(), observer, onFatal };
const disk = await openDataDirectory(config, { ...host, onFailure: onFatal });
const addresses = { address: config.advertise, listenAddress: config.advertise };
const transport = new NodeTransport({ ...host, ...config, ...addresses, wire: new TcpWire(host) });
const ports = { ...host, ...disk, transport };

const ident = await openIdentity(ports, config);
const routingLimits = { requestsInFlight: 256 };
const node = new CoreNode(ports, config, { ident, kindOf: () => KIND, routingLimits });
const { store } = node.storage;
const shards = new ShardAccess(KIND, store.context);
node.router.operations.add({ store, shards }, [GET, PUT, DELETE]);
await node.start();

const server = createServer({ requestTimeout: 10_000 }, routesOf(node));
server.maxConnections = 1024;
server.listen(config.http, () => {
  console.log(`${config.name} is process ${process.pid}, at http://${config.httpAdvertise}`);
});
