// Sums up a heap snapshot. It holds only what is reachable, so neither the timing of the garbage
// collector nor the allocator affects the result.

import { connect } from 'node:net';
import { json } from 'node:stream/consumers';
import { assert } from '../../src/lib/kernel/assert.ts';

/** In bytes. */
export interface Retained {
  readonly objects: number;
  readonly buffers: number;
  /** The objects by their class, or by their type if they have none. */
  readonly classes: ReadonlyMap<string, number>;
}

interface HeapSnapshot {
  readonly snapshot: { readonly meta: { node_fields: string[]; node_types: [string[]] } };
  /** The fields of all objects in a row. */
  readonly nodes: readonly number[];
  readonly strings: readonly string[];
}

/** Not the program's data. Code and its metadata come and go as V8 compiles and discards them. */
const IGNORED_TYPES = ['code', 'hidden', 'object shape', 'native', 'synthetic'];
const BUFFER_DATA = 'system / JSArrayBufferData';

/** Takes the socket of a `memory-probe.ts`. */
export async function readRetained(socket: string): Promise<Retained> {
  // The checks below fail if V8 changes the format.
  const { snapshot, nodes, strings } = (await json(connect(socket))) as HeapSnapshot;
  const {
    node_fields: fields,
    node_types: [types],
  } = snapshot.meta;
  const field = (at: number, name: string): number => nodes[at + fields.indexOf(name)] ?? 0;
  const retained = { objects: 0, buffers: 0, classes: new Map<string, number>() };
  for (let at = 0; at < nodes.length; at += fields.length) {
    const type = types[field(at, 'type')] ?? '';
    const name = strings[field(at, 'name')] ?? '';
    const bytes = field(at, 'self_size');
    if (type === 'native' && name === BUFFER_DATA) retained.buffers += bytes;
    if (IGNORED_TYPES.includes(type)) continue;
    const group = type === 'object' ? name : `(${type})`;
    retained.objects += bytes;
    retained.classes.set(group, (retained.classes.get(group) ?? 0) + bytes);
  }
  assert(retained.classes.has('Replica'), 'The snapshot of a node must have its replicas');
  assert(retained.buffers > 0, 'The snapshot of a node must have its buffers');
  return retained;
}
