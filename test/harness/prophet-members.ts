// Runs `mkv prophet` against real nodes. It runs in this process to avoid the start-up cost.

import assert from 'node:assert/strict';
import { enableCompileCache } from 'node:module';
import type { ListedMember } from '../../src/cli/http/listed-members.ts';
import { type Result, runMkv } from '../../src/cli/testing/run-mkv.ts';
import type { StartOptions } from './started-processes.ts';
import { until } from './until.ts';

export const PATIENCE_MS = 60_000;

/** For tests that start many nodes: they share the cache of compiled code that `mkv` uses. */
export function cachedStart(): StartOptions {
  return { environment: { NODE_COMPILE_CACHE: enableCompileCache().directory } };
}

interface Cluster {
  urls(): readonly string[];
}

export function prophet(cluster: Cluster, ...args: readonly string[]): Promise<Result> {
  const environment = { MKV_ENDPOINT: cluster.urls().join(',') };
  return runMkv(['prophet', ...args, '--timeout', `${PATIENCE_MS}ms`], { environment });
}

/** Resolves with the output of a command that must succeed. */
export async function runProphet(cluster: Cluster, ...args: readonly string[]): Promise<string> {
  const { code, out, notes } = await prophet(cluster, ...args);
  assert.equal(code, 0, `mkv prophet ${args.join(' ')}: ${notes}`);
  return out;
}

export async function listMembers(cluster: Cluster): Promise<readonly ListedMember[]> {
  return JSON.parse(await runProphet(cluster, 'list', '--output', 'json'));
}

/** Waits until exactly these nodes are members, and all of them are voters that are up. */
export async function untilVoters(cluster: Cluster, indexes: readonly number[]): Promise<void> {
  const wanted = indexes.map((index) => `node${index} voter true`).sort();
  await until({ what: `the voters are ${indexes}`, withinMs: PATIENCE_MS }, async () => {
    const members = await listMembers(cluster);
    const found = members.map(({ name, state, isUp }) => `${name} ${state} ${isUp}`).sort();
    return String(found) === String(wanted) ? '' : String(found);
  });
}

/** Prophet replaces a member only after it has detected that the member is unreachable. */
export async function replaceLost(cluster: Cluster, name: string): Promise<string> {
  await until({ what: `${name} is silent`, withinMs: PATIENCE_MS }, async () => {
    const member = (await listMembers(cluster)).find((other) => other.name === name);
    return member?.isUp === false ? '' : JSON.stringify(member);
  });
  return await runProphet(cluster, 'replace', name);
}

/** Adds a member, and resolves with the options that the command prints for its node. */
export async function addMember(
  cluster: Cluster,
  ...args: readonly string[]
): Promise<readonly string[]> {
  return JSON.parse(await runProphet(cluster, 'add', ...args, '--output', 'json')).nodeOptions;
}
