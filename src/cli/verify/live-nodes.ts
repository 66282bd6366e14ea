// The nodes of a live cluster: those that the user specified and those that the cluster lists. An
// address is used only after it has reported the same cluster id, because a history that mixes two
// clusters would show false violations. A node that does not respond is skipped for a backoff
// period.

import { type Client, connect } from '../../client/connect.ts';
import { isFinal, MatrixError } from '../../lib/kernel/errors.ts';
import type { Random } from '../../lib/kernel/random.ts';
import type { CheckedNode, NodeSource } from '../../lib/verify/checked-node.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { Api } from '../http/api.ts';
import { isHttps, type Security, type Target } from '../http/endpoints.ts';
import { HttpCaller } from '../http/http-caller.ts';
import { toClientOptions } from '../key-client.ts';
import { ClientNode, nameOf } from './client-node.ts';

const NODES_MAX = 64;
/** The timeout for probing whether an address responds and which cluster it belongs to. */
const PROBE_MS = 2_000;
const PAUSE_MS_MAX = 1_000;
const FIRST_PAUSE_MS = 50;

export interface NodeCounts {
  readonly node: string;
  readonly answered: number;
  readonly failed: number;
  /** The message of the last failure; empty if there was none. */
  readonly lastError: string;
}

interface Member {
  readonly endpoint: string;
  /** Set once the node has reported this cluster's id and accepted a connection. */
  node: ClientNode | undefined;
  pausedUntil: number;
  failuresInRow: number;
  answered: number;
  failed: number;
  lastError: string;
}

export interface FindNodes extends Target {
  /** The user specified the addresses, so a cluster mismatch is an error. */
  readonly isExplicit: boolean;
  readonly timeoutMs: number;
}

export class LiveNodes implements NodeSource {
  readonly clusterId: string;
  readonly #members: Member[] = [];
  readonly #timeoutMs: number;
  /** Undefined for plain text. It applies to discovered nodes too. */
  readonly #tls: Security | undefined;

  private constructor(clusterId: string, { endpoints, ca, keyPair, token, timeoutMs }: FindNodes) {
    this.clusterId = clusterId;
    this.#timeoutMs = timeoutMs;
    this.#tls = endpoints.some(isHttps) ? { ca, keyPair, token } : undefined;
  }

  /** Throws if no node responds, or if the addresses belong to different clusters. */
  static async find(request: FindNodes): Promise<LiveNodes> {
    const { endpoints, isExplicit } = request;
    const { clusterId } = await new Api(new HttpCaller(request)).cluster();
    const found = await Promise.all(endpoints.map((endpoint) => probeClusterId(endpoint, request)));
    const members = endpoints.filter((endpoint, index) => {
      const other = found[index];
      if (isExplicit && other !== undefined && other !== clusterId) {
        throw usageError(
          `${endpoint} belongs to cluster ${other}, but another endpoint belongs to ${clusterId}: specify nodes of one cluster`,
        );
      }
      // A specified node may be down now and return later. A default address is only a guess.
      return other === clusterId || (isExplicit && other === undefined);
    });
    if (members.length === 0) throw allGone(clusterId);
    const nodes = new LiveNodes(clusterId, request);
    for (const endpoint of members) nodes.#add(endpoint);
    await nodes.refresh();
    if (nodes.#known().length > 0) return nodes;
    await nodes.close();
    throw allGone(clusterId);
  }

  /** Returns a client for work outside the test. It uses any node that responds. */
  connect(): Promise<Client> {
    const endpoints = this.#known().map(({ endpoint }) => endpoint);
    return connect({ ...toClientOptions({ endpoints, ...this.#tls }), timeoutMs: this.#timeoutMs });
  }

  api(): Api {
    const endpoints = this.#known().map(({ endpoint }) => endpoint);
    return new Api(new HttpCaller({ endpoints, ...this.#tls, timeoutMs: this.#timeoutMs }));
  }

  async close(): Promise<void> {
    await Promise.all(this.#members.map(({ node }) => node?.close()));
  }

  /** Probes the addresses that did not respond, and discovers new ones. */
  async refresh(): Promise<void> {
    await this.#probeUnconnected();
    try {
      const scheme = this.#tls === undefined ? 'http' : 'https';
      for (const { state, httpAddress: address } of await this.api().stores()) {
        if (state !== 'removed' && address !== '') this.#add(`${scheme}://${address}`);
      }
    } catch (error) {
      if (!(error instanceof MatrixError || error instanceof CliError)) throw error;
    }
    await this.#probeUnconnected();
  }

  async #probeUnconnected(): Promise<void> {
    const unconnected = this.#members.filter(({ node }) => node === undefined);
    await Promise.all(unconnected.map((member) => this.#connectTo(member)));
  }

  async #connectTo(member: Member): Promise<void> {
    if ((await probeClusterId(member.endpoint, { ...this.#tls })) !== this.clusterId) return;
    try {
      member.node = await ClientNode.open(member.endpoint, { timeoutMs: PROBE_MS, ...this.#tls });
    } catch (error) {
      member.lastError = MatrixError.from(error).text;
    }
  }

  pick(random: Random): CheckedNode | undefined {
    const now = performance.now();
    const awake = this.#known().filter(({ pausedUntil }) => pausedUntil <= now);
    return awake[random.below(Math.max(1, awake.length))]?.node;
  }

  report(node: CheckedNode, error: MatrixError | undefined): void {
    const member = this.#members.find((one) => one.node === node);
    if (member === undefined) return;
    if (error === undefined) member.answered += 1;
    else {
      member.failed += 1;
      member.lastError = `${error.code}: ${error.text}`;
    }
    // A final error also proves that the node is reachable.
    if (error === undefined || isFinal(error)) {
      member.failuresInRow = 0;
      return;
    }
    const pauseMs = Math.min(PAUSE_MS_MAX, FIRST_PAUSE_MS * 2 ** member.failuresInRow);
    member.failuresInRow += 1;
    member.pausedUntil = performance.now() + pauseMs;
  }

  counts(): readonly NodeCounts[] {
    return this.#members.map(({ node, endpoint, answered, failed, lastError }) => ({
      node: nameOf(endpoint),
      answered,
      failed,
      lastError:
        node === undefined && lastError === ''
          ? 'it never confirmed that it belongs to this cluster'
          : lastError,
    }));
  }

  #known(): readonly Member[] {
    return this.#members.filter(({ node }) => node !== undefined);
  }

  #add(endpoint: string): void {
    if (this.#members.some((member) => member.endpoint === endpoint)) return;
    if (this.#members.length >= NODES_MAX) return;
    this.#members.push({
      endpoint,
      node: undefined,
      pausedUntil: 0,
      failuresInRow: 0,
      answered: 0,
      failed: 0,
      lastError: '',
    });
  }
}

function allGone(clusterId: string): MatrixError {
  return new MatrixError('UNAVAILABLE', `No node of cluster ${clusterId} is reachable any more`);
}

/** Returns the cluster id that an address reports, or undefined if it reports none. */
async function probeClusterId(endpoint: string, security: Security): Promise<string | undefined> {
  try {
    const caller = new HttpCaller({ ...security, endpoints: [endpoint], timeoutMs: PROBE_MS });
    return (await new Api(caller).cluster()).clusterId;
  } catch (error) {
    if (error instanceof MatrixError || error instanceof CliError) return undefined;
    throw error;
  }
}
