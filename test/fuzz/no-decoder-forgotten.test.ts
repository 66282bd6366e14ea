import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';
import { dirname, join, normalize } from 'node:path';
import { test } from 'node:test';

/** How functions are called that make something of bytes, text or messages of others. */
const DECODER = /^export (?:async )?function ((?:decode|parse|from)[A-Z]?\w*)/gm;
const IMPORT = /^import (?:\{([^}]*)\}|\* as (\w+)) from '([^']+)';/gm;

/** Parts of others that are there, and three that take or make readers instead of input. */
const REACHED_THROUGH_OTHERS: readonly string[] = [
  'src/cli/http/api.ts decode',
  'src/cli/http/api.ts decodeJson',
  'src/cli/command-context.ts parseInteger',
  'src/lib/etcd-snapshot/etcd-schema.ts decodeRecord',
  'src/lib/kernel/json-reader.ts parseObject',
  'src/node/features/etcd/state/transaction.ts decodeTransaction',
  'src/node/features/machine/split-command.ts decodeSplit',
  'src/node/server/routes/http-errors.ts parserErrorResponse',
  'src/node/core/shard/model/shard-meta-codec.ts decodeShardMeta',
  'src/lib/wire/grpc/grpc.ts fromServiceError',
  'src/lib/wire/protobuf/shard-codec.ts fromEpoch',
  'src/lib/wire/protobuf/shard-codec.ts fromReplica',
  'src/lib/wire/protobuf/shard-codec.ts fromShard',
  'src/lib/wire/protobuf/watch-codec.ts fromWatchEvent',
];

test('every function that decodes is fuzzed', async () => {
  const known = new Set([...REACHED_THROUGH_OTHERS, ...(await usedIn('test/fuzz/targets/*.ts'))]);
  const forgotten: string[] = [];
  for await (const path of glob('src/**/*.ts', { exclude: ['src/lib/wire/gen/**'] })) {
    if (/\.test\.ts$|\/testing\//.test(path)) continue;
    for (const [, name = ''] of (await readFile(path, 'utf8')).matchAll(DECODER)) {
      if (!known.has(`${path} ${name}`)) forgotten.push(`${path} ${name}`);
    }
  }
  assert.deepEqual(forgotten, [], 'Add them to a table in test/fuzz/targets');
});

/** What these files import, as `file name`. */
async function usedIn(pattern: string): Promise<readonly string[]> {
  const used: string[] = [];
  for await (const path of glob(pattern)) {
    const text = await readFile(path, 'utf8');
    for (const [, names, room = '', from = ''] of text.matchAll(IMPORT)) {
      const file = normalize(join(dirname(path), from));
      const ofRoom = text.matchAll(new RegExp(`\\b${room}\\.(\\w+)`, 'g'));
      const all = names?.split(',') ?? [...ofRoom].map(([, name = '']) => name);
      used.push(...all.map((name) => `${file} ${name.trim()}`));
    }
  }
  return used;
}
