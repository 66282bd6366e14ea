// Runs all nodes on loopback, which needs no privileges or tools. Each node reaches each peer
// through a dedicated proxy port, to which `redirect.ts` diverts its connections.

import { must } from '../../../src/lib/kernel/assert.ts';
import { fork, type Random } from '../../../src/lib/kernel/random.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import type { BadLine } from '../faults/fault.ts';
import { LineProxy } from './line-proxy.ts';
import { Gate } from './link-shaper.ts';
import type { Line, Network, NetworkPlace } from './network.ts';

const HOST = '127.0.0.1';
const PEER_OFFSET = 1_000;
const REDIRECT = new URL('redirect.ts', import.meta.url).href;

export class ProxyNetwork implements Network {
  readonly description = 'TCP proxies on loopback';
  readonly places: readonly NetworkPlace[];
  readonly #gates: ReadonlyMap<string, Gate>;
  readonly #proxies: readonly LineProxy[];

  private constructor(parts: {
    readonly places: readonly NetworkPlace[];
    readonly gates: ReadonlyMap<string, Gate>;
    readonly proxies: readonly LineProxy[];
  }) {
    this.places = parts.places;
    this.#gates = parts.gates;
    this.#proxies = parts.proxies;
  }

  static async open(nodes: number, random: Random): Promise<ProxyNetwork> {
    const port = await findFreePorts(nodes);
    const peerPort = (node: number): number => port + PEER_OFFSET + node;
    const all = Array.from({ length: nodes }, (_, node) => node);
    const lines = all.flatMap((from) =>
      all.filter((to) => to !== from).map((to): Line => ({ from, to })),
    );
    const gates = new Map(lines.map((line) => [nameOf(line), new Gate(fork(random))]));
    const proxies = await Promise.all(
      lines.map(({ from, to }) =>
        LineProxy.open({
          host: HOST,
          targetPort: peerPort(to),
          there: gateOf(gates, { from, to }),
          back: gateOf(gates, { from: to, to: from }),
        }),
      ),
    );
    const places = all.map((node): NetworkPlace => {
      const redirects = lines.flatMap(({ from, to }, index) =>
        from === node ? [[`${HOST}:${peerPort(to)}`, proxies[index]?.port]] : [],
      );
      return {
        host: HOST,
        httpPort: port + node,
        peerPort: peerPort(node),
        launcher: [],
        environment: {
          CHAOS_REDIRECTS: JSON.stringify(Object.fromEntries(redirects)),
          NODE_OPTIONS: `--import=${REDIRECT}`,
        },
      };
    });
    return new ProxyNetwork({ places, gates, proxies });
  }

  async cut(lines: readonly Line[]): Promise<void> {
    const shut = new Set(lines.map(nameOf));
    for (const [name, gate] of this.#gates) gate.set(!shut.has(name));
  }

  async spoil(nodes: readonly number[], line: BadLine): Promise<void> {
    for (const [name, gate] of this.#gates) {
      const isBad = nodes.some((node) => name.split('>').includes(String(node)));
      gate.spoil(isBad ? line : undefined);
    }
  }

  /** Delays one direction of one link. */
  delay(line: Line, delayMs: number): void {
    gateOf(this.#gates, line).spoil({ delayMs, lossPercent: 0 });
  }

  async close(): Promise<void> {
    await Promise.all(this.#proxies.map((proxy) => proxy.close()));
  }
}

function nameOf({ from, to }: Line): string {
  return `${from}>${to}`;
}

function gateOf(gates: ReadonlyMap<string, Gate>, line: Line): Gate {
  return must(gates.get(nameOf(line)), `There is a gate ${nameOf(line)}`);
}
