// A cluster of one real node, and `mkv` for it.

import assert from 'node:assert/strict';
import { type Result, runMkv } from '../../src/cli/testing/run-mkv.ts';
import { MKV } from './local-cluster.ts';
import { PlainNodes } from './plain-nodes.ts';
import { type Started, startProgram } from './started-processes.ts';
import { until } from './until.ts';

const WITHIN_MS = 60_000;

export class MkvNode {
  readonly #nodes: PlainNodes;
  readonly url: string;

  private constructor(nodes: PlainNodes) {
    this.#nodes = nodes;
    this.url = nodes.url(0);
  }

  static async start(clusterId = 'mkv-test'): Promise<MkvNode> {
    const flags = ['--max-replicas', '1', '--cluster-id', clusterId];
    const nodes = await PlainNodes.prepare({ nodes: 1, flags });
    await nodes.start(0);
    await nodes.untilReady([0], WITHIN_MS);
    return new MkvNode(nodes);
  }

  /** Runs `mkv` in the test's process. */
  mkv(args: readonly string[], input = ''): Promise<Result> {
    return runMkv(['--timeout=60s', ...args], { input, environment: { MKV_ENDPOINT: this.url } });
  }

  /** Like `mkv`, but expects success and returns the output. */
  async ok(args: readonly string[], input = ''): Promise<string> {
    const { code, out, notes } = await this.mkv(args, input);
    assert.equal(code, 0, notes);
    return out;
  }

  /** Runs `mkv` as a process. */
  spawn(args: readonly string[], environment: Record<string, string> = {}): Started {
    return startProgram([MKV, '--timeout=60s', ...args], {
      environment: { MKV_ENDPOINT: this.url, ...environment },
    });
  }

  close(): Promise<void> {
    return this.#nodes.close();
  }
}

export async function untilOutput(program: Started, pattern: RegExp): Promise<void> {
  await until({ what: `the output matches ${pattern}`, withinMs: WITHIN_MS }, () =>
    pattern.test(program.output()) ? '' : `more than: ${program.output()}`,
  );
}
