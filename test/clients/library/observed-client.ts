// A client of a simulated cluster whose timers and operations a test can count.

import { Client } from '../../../src/client/client.ts';
import type { ClientLimits } from '../../../src/client/limits.ts';
import type { Dial } from '../../../src/client/ports.ts';
import type { Clock } from '../../../src/lib/kernel/clock.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { NodeCluster, type NodeClusterOptions } from '../../node/cluster/node-cluster.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';

export interface ObservedClient {
  readonly kv: Client;
  readonly clock: SimulatedClock;
  readonly timers: ReadonlySet<unknown>;
  /** The operations of this kind that the client has sent, in order. */
  sent(kind: string): readonly { readonly address: string; readonly atMs: number }[];
}

/** Resolves when the cluster version allows leases and watches. */
export async function startCluster(
  nodes: number,
  options: NodeClusterOptions = {},
): Promise<NodeCluster> {
  const cluster = await NodeCluster.start(nodes, options);
  const kv = cluster.client('setup', ['n1']);
  await cluster.settle(kv.put('setup', '', { ttlMs: 1 }));
  await cluster.settle(kv.delete('setup'));
  await cluster.settle(kv.close());
  return cluster;
}

/** The client's network address is `name`. */
export function observedClient(
  cluster: NodeCluster,
  options: { name: string; endpoints?: readonly string[]; limits?: Partial<ClientLimits> },
): ObservedClient {
  const { name, endpoints = [...cluster.members.keys()], limits } = options;
  const clock = new SimulatedClock({ scheduler: cluster.scheduler });
  const timers = new Set<unknown>();
  const counting: Clock = {
    now: () => clock.now(),
    wallNow: () => clock.wallNow(),
    soon: (callback) => clock.soon(callback),
    after: (delayMs, callback) => {
      const timer = clock.after(delayMs, () => {
        timers.delete(timer);
        callback();
      });
      timers.add(timer);
      const cancel = (): void => {
        timers.delete(timer);
        timer.cancel();
      };
      return { cancel };
    },
  };
  const operations: { kind: string; address: string; atMs: number }[] = [];
  const dial: Dial = (address, events) => {
    const link = cluster.dialFrom(name)(address, events);
    const write = link.write.bind(link);
    link.write = (frame) => {
      for (const { request } of frame.operations ?? []) {
        operations.push({ kind: request?.case ?? 'ping', address, atMs: cluster.scheduler.now() });
      }
      return write(frame);
    };
    return link;
  };
  const random = new SeededRandom([...name].reduce((sum, c) => sum * 7 + c.charCodeAt(0), 0) % 1e9);
  const kv = new Client({ clock: counting, random, dial }, { endpoints }, limits);
  return { kv, clock, timers, sent: (kind) => operations.filter((sent) => sent.kind === kind) };
}

/** Silently drops the traffic from and to this address, as if its process were frozen. */
export function freeze(cluster: NodeCluster, name: string): void {
  cluster.isCut = ({ from, to }) => from === name || to === name;
}

export function heal(cluster: NodeCluster): void {
  cluster.isCut = () => false;
}

/**
 * Disconnects a client while the only node trims its history. The history limit must be below 16
 * KiB. A restart also empties the node's cache of recent changes.
 */
export async function loseHistory(
  cluster: NodeCluster,
  { of, during }: { readonly of: string; readonly during?: () => Promise<unknown> },
): Promise<void> {
  freeze(cluster, of);
  cluster.disconnect(of, 'n1');
  if (during !== undefined) await cluster.settle(during());
  for (let at = 0; at < 8; at += 1) await cluster.write('n1', 'filler', 'x'.repeat(4096));
  await cluster.run(2000);
  await cluster.restart('n1');
  heal(cluster);
}
