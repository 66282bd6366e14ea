// Gives each node its own network namespace with one link to this process, which routes between
// them. A partition silently drops packets in the router, as a real network does. All of this runs
// inside the run's own network namespace (`own-world.ts`), so the host's network is never changed
// and everything disappears when the processes exit.

import { type ChildProcess, spawn } from 'node:child_process';
import { readlink, writeFile } from 'node:fs/promises';
import { must } from '../../../src/lib/kernel/assert.ts';
import { until } from '../../harness/until.ts';
import type { BadLine } from '../faults/fault.ts';
import { mustRun, runTool } from '../tools.ts';
import type { Line, Network, NetworkPlace } from './network.ts';

const HTTP_PORT = 8080;
const PEER_PORT = 9080;
const START_MS_MAX = 10_000;
/** The first priority of the blackhole rules, which precede the default routing rules. */
const RULES_FROM = 1_000;
const NODES_MAX = 50;

export class NamespaceNetwork implements Network {
  readonly description: string;
  readonly places: readonly NetworkPlace[];
  readonly #keepers: readonly ChildProcess[];
  readonly #hasNetem: boolean;
  #cut: readonly Line[] = [];
  #spoilt: readonly number[] = [];

  private constructor(keepers: readonly ChildProcess[], hasNetem: boolean) {
    this.#keepers = keepers;
    this.#hasNetem = hasNetem;
    const bad = hasNetem
      ? 'netem for slow links'
      : 'rate limits (tbf) for slow links, because netem is unavailable';
    this.description = `network namespaces with a router, ${bad}`;
    this.places = keepers.map((keeper, node) => ({
      host: addressOf(node),
      httpPort: HTTP_PORT,
      peerPort: PEER_PORT,
      launcher: inside(keeper),
      environment: {},
    }));
  }

  static async open(nodes: number): Promise<NamespaceNetwork> {
    if (nodes > NODES_MAX) throw new Error(`${nodes} nodes are too many, at most ${NODES_MAX}`);
    await mustRun(['ip', 'link', 'set', 'lo', 'up']);
    await writeFile('/proc/sys/net/ipv4/ip_forward', '1');
    // Reverse path filtering would turn a one-way partition into a symmetric one.
    for (const device of ['all', 'default']) {
      await writeFile(`/proc/sys/net/ipv4/conf/${device}/rp_filter`, '0');
    }
    const keepers: ChildProcess[] = [];
    for (let node = 0; node < nodes; node += 1) {
      const keeper = await keepNamespace();
      keepers.push(keeper);
      await layLine(node, keeper);
    }
    return new NamespaceNetwork(keepers, await hasNetem());
  }

  async cut(lines: readonly Line[]): Promise<void> {
    const isIn = (list: readonly Line[], { from, to }: Line): boolean =>
      list.some((line) => line.from === from && line.to === to);
    const healed = this.#cut.filter((line) => !isIn(lines, line));
    const cut = lines.filter((line) => !isIn(this.#cut, line));
    this.#cut = lines;
    const orders = [
      ...healed.map((line) => `rule del ${ruleOf(line)}`),
      ...cut.map((line) => `rule add ${ruleOf(line)}`),
    ];
    if (orders.length > 0) await mustRun(['ip', '-batch', '-'], { input: orders.join('\n') });
  }

  async spoil(nodes: readonly number[], line: BadLine): Promise<void> {
    const good = this.#spoilt.filter((node) => !nodes.includes(node));
    this.#spoilt = nodes;
    const discipline = this.#hasNetem ? netem(line) : tbf(line);
    for (const node of good) await this.#shape(node, ['del'], []);
    for (const node of nodes) await this.#shape(node, ['replace'], discipline);
  }

  async close(): Promise<void> {
    for (const keeper of this.#keepers) keeper.kill('SIGKILL');
  }

  /** Configures both ends of a node's link. */
  async #shape(node: number, order: readonly string[], rest: readonly string[]): Promise<void> {
    const keeper = must(this.#keepers[node], `node${node} has a namespace`);
    await mustRun(['tc', 'qdisc', ...order, 'dev', deviceOf(node), 'root', ...rest]);
    await mustRun([...inside(keeper), 'tc', 'qdisc', ...order, 'dev', 'eth0', 'root', ...rest]);
  }
}

/**
 * An idle process keeps the namespace alive until its standard input closes, at the latest when
 * this process exits.
 */
async function keepNamespace(): Promise<ChildProcess> {
  const keeper = spawn('unshare', ['--net', 'cat'], { stdio: ['pipe', 'ignore', 'ignore'] });
  keeper.stdin?.on('error', () => {}); // If it has exited, entering the namespace fails.
  const own = await readlink('/proc/self/ns/net');
  await until({ what: 'a new namespace', withinMs: START_MS_MAX, pollMs: 5 }, async () =>
    (await readlink(`/proc/${keeper.pid}/ns/net`)) === own ? 'it is still ours' : '',
  );
  return keeper;
}

async function layLine(node: number, keeper: ChildProcess): Promise<void> {
  const device = deviceOf(node);
  const router = routerOf(node);
  const here = [
    `link add ${device} type veth peer name eth0 netns ${keeper.pid}`,
    `addr add ${router}/30 dev ${device}`,
    `link set ${device} up`,
  ];
  const there = [
    'link set lo up',
    `addr add ${addressOf(node)}/30 dev eth0`,
    'link set eth0 up',
    `route add default via ${router}`,
  ];
  await mustRun(['ip', '-batch', '-'], { input: here.join('\n') });
  await mustRun([...inside(keeper), 'ip', '-batch', '-'], { input: there.join('\n') });
}

/** Many kernels lack netem. */
async function hasNetem(): Promise<boolean> {
  const device = ['dev', deviceOf(0), 'root'];
  const { code } = await runTool(['tc', 'qdisc', 'add', ...device, 'netem', 'delay', '1ms']);
  if (code === 0) await mustRun(['tc', 'qdisc', 'del', ...device]);
  return code === 0;
}

function netem({ delayMs, lossPercent }: BadLine): readonly string[] {
  const jitterMs = Math.floor(delayMs / 4);
  return ['netem', 'delay', `${delayMs}ms`, `${jitterMs}ms`, 'loss', `${lossPercent}%`];
}

/** A low rate limit builds up a queue, which adds latency and drops packets when it overflows. */
function tbf({ delayMs, lossPercent }: BadLine): readonly string[] {
  const kilobits = Math.max(100, 1_500 - 100 * lossPercent);
  return ['tbf', 'rate', `${kilobits}kbit`, 'burst', '3kb', 'latency', `${delayMs}ms`];
}

function inside(keeper: ChildProcess): readonly string[] {
  return ['nsenter', `--net=/proc/${keeper.pid}/ns/net`];
}

/** Each link has its own blackhole rule, which drops packets without notifying the sender. */
function ruleOf({ from, to }: Line): string {
  const priority = RULES_FROM + from * NODES_MAX + to;
  return `priority ${priority} from ${addressOf(from)} to ${addressOf(to)} blackhole`;
}

function deviceOf(node: number): string {
  return `line${node}`;
}

function addressOf(node: number): string {
  return `10.77.${node}.2`;
}

function routerOf(node: number): string {
  return `10.77.${node}.1`;
}
