// `hashes.ts` preloads this module into the nodes, which report only the verdicts of the
// consistency check. It writes each hash that a replica contributes to a file.

import { appendFileSync } from 'node:fs';
import { isKeyspaceShard } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { toHex } from '../../../src/lib/kernel/bytes.ts';
import type { ShardId } from '../../../src/lib/kernel/ids.ts';
import { isNarrow } from '../../../src/lib/kernel/native-range.ts';
import { type HashResult, StateHashes } from '../../../src/node/core/store/hashes/state-hashes.ts';

const file = must(process.env['HASHES_FILE'], 'The test names a file');
const { begin, at } = StateHashes.prototype;
const shapes = new Map<ShardId, 'wide' | 'final'>();
StateHashes.prototype.begin = function (this: StateHashes, meta, index): void {
  shapes.set(meta.id, isKeyspaceShard(meta) && !isNarrow(meta) ? 'wide' : 'final');
  begin.call(this, meta, index);
};
StateHashes.prototype.at = function (this: StateHashes, shardId, index): HashResult {
  const result = at.call(this, shardId, index);
  if (result.type !== 'done') return result;
  const fields = [shardId, index, toHex(result.hash), shapes.get(shardId), process.pid];
  appendFileSync(file, `${fields.join(' ')}\n`);
  return result;
};
