// The three real nodes that a suite runs against.

import assert from 'node:assert/strict';
import { after } from 'node:test';
import { call, callJson } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';

const READY_MS = 90_000;

interface Status {
  readonly header: { readonly member_id: string };
  readonly leader: string;
}

/** Returns their URLs. */
export async function startCluster(): Promise<readonly string[]> {
  return (await startNodes(() => [])).urls();
}

/** They run until the tests of the file have ended. */
export async function startNodes(flagsOf: (index: number) => string[]): Promise<PlainNodes> {
  const indexes = [0, 1, 2];
  const nodes = await PlainNodes.prepare({ nodes: indexes.length });
  after(() => nodes.close());
  await Promise.all(indexes.map((index) => nodes.start(index, ...flagsOf(index))));
  await nodes.untilReady(indexes, READY_MS);
  return nodes;
}

/** Only its clients compact it. */
export async function createKeyspace(endpoints: readonly string[], name: string): Promise<void> {
  const created = await call(`${endpoints[0]}/v1/keyspaces`, {
    method: 'POST',
    body: JSON.stringify({ name, retentionMs: 0 }),
    headers: { 'Content-Type': 'application/json' },
  });
  assert.equal(created.status, 201, created.body);
}

/** Returns the index of the node that leads the keyspace of these URLs. */
export async function findLeader(endpoints: readonly string[]): Promise<number> {
  for (let index = 0; ; index = (index + 1) % endpoints.length) {
    const url = `${endpoints[index]}/v3/maintenance/status`;
    const { header, leader } = (await callJson(url, { method: 'POST', body: '{}' })) as Status;
    if (header.member_id === leader) return index;
  }
}
