// Reads the HTTP API of a cluster's nodes with the operator's certificate. The API server's proxy
// cannot present one, so each pod gets a `kubectl port-forward`. It stays open between requests,
// because starting it costs more than a read, and ends with this process.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Agent, type IncomingMessage, request } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { pause } from '../harness/until.ts';
import { isReady, type Pod, readConfigMap, readSecret } from './kubernetes.ts';

const CALL_MS = 10_000;
const POLL_MS = 25;

export interface Tunnel {
  readonly port: number;
  close(): void;
}

interface Connection extends Tunnel {
  readonly protocol: 'http:' | 'https:';
  readonly agent: Agent;
}

export class NodeApi {
  readonly #namespace: string;
  readonly #cluster: string;
  /** By the uid of the pod. */
  readonly #connections = new Map<string, Promise<Connection>>();

  constructor({ namespace, cluster }: { readonly namespace: string; readonly cluster: string }) {
    this.#namespace = namespace;
    this.#cluster = cluster;
  }

  /** Tries the ready pods in turn, first those that have responded before. */
  async askAny<Answer>(pods: readonly Pod[], path: string): Promise<Answer> {
    const rank = ({ metadata }: Pod): number => Number(!this.#connections.has(metadata.uid));
    let failure: unknown = new Error(`${path}: no pod is ready`);
    for (const pod of pods.filter(isReady).toSorted((a, b) => rank(a) - rank(b))) {
      try {
        return await this.ask<Answer>(pod, path);
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  async ask<Answer>(pod: Pod, path: string): Promise<Answer> {
    const isReused = this.#connections.has(pod.metadata.uid);
    const { status, body } = await this.#get(pod, path).catch((error: unknown) => {
      // kubectl ends a forward when a connection is reset.
      if (isReused) return this.#get(pod, path);
      throw error;
    });
    if (status === 200) return JSON.parse(body) as Answer;
    throw new Error(`${path} returned ${status}: ${body.slice(0, 300)}`);
  }

  async #get(pod: Pod, path: string): Promise<{ status: number | undefined; body: string }> {
    const { uid } = pod.metadata;
    const connection = this.#connections.get(uid) ?? this.#connect(pod);
    this.#connections.set(uid, connection);
    try {
      const { protocol, port, agent } = await connection;
      const signal = AbortSignal.timeout(CALL_MS);
      const sent = request({ protocol, host: '127.0.0.1', port, path, agent, signal }).end();
      // The body's stream reports an error that follows the headers.
      sent.on('error', () => {});
      const response: IncomingMessage = (await once(sent, 'response'))[0];
      return { status: response.statusCode, body: await text(response) };
    } catch (error) {
      if (this.#connections.get(uid) === connection) this.#connections.delete(uid);
      (await connection).close();
      throw error;
    }
  }

  async #connect({ metadata }: Pod): Promise<Connection> {
    const hasTls = metadata.labels?.['matrixkv.io/tls'] !== undefined;
    const agent = hasTls ? await this.#tlsAgent() : new Agent({ keepAlive: true });
    const tunnel = await openTunnel(metadata.name, this.#namespace);
    return { ...tunnel, protocol: hasTls ? 'https:' : 'http:', agent };
  }

  async #tlsAgent(): Promise<Agent> {
    const { 'ca.crt': ca } = await readConfigMap(`${this.#cluster}-trust`, this.#namespace);
    const pair = await readSecret(`${this.#cluster}-operator`, this.#namespace);
    return new TlsAgent({ keepAlive: true, ca, cert: pair['tls.crt'], key: pair['tls.key'] });
  }
}

/** Forwards a loopback port to the pod's client port. It does not keep this process running. */
export async function openTunnel(pod: string, namespace: string): Promise<Tunnel> {
  const args = ['port-forward', '-n', namespace, '--address=127.0.0.1', `pod/${pod}`, ':8080'];
  const child = spawn('kubectl', args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const close = (): void => void child.kill('SIGKILL');
  process.setMaxListeners(0).once('exit', close);
  child.once('exit', () => process.off('exit', close)).unref();
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => {
      output += chunk;
    });
    if (stream instanceof Socket) stream.unref();
  }
  const deadline = performance.now() + CALL_MS;
  while (child.exitCode === null && performance.now() < deadline) {
    const port = /Forwarding from 127\.0\.0\.1:(\d+)/.exec(output)?.[1];
    if (port !== undefined) return { port: Number(port), close };
    await pause(POLL_MS);
  }
  close();
  throw new Error(`Cannot forward a port to ${pod}: ${output}`);
}
