// Compares a part of a backup with the live keys, for `mkv restore --prefix --dry-run`.

import type { Entry } from '../../lib/backup/api/entries.ts';
import { compareBytes, describeBytes, equalBytes } from '../../lib/kernel/bytes.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { bytesToJson } from '../../lib/wire/byte-json.ts';

/** `missing`: only the backup has the key. The others compare its value with the live one. */
type Difference = 'missing' | 'different' | 'equal';
type Pair = Pick<Entry, 'key' | 'value'>;

export type Preview = Readonly<Record<Difference, { count: number; firstKeys: Uint8Array[] }>>;

const LISTED_KEYS_MAX = 100;

/** Both sources must be in key order. Reads the live keys only as far as necessary. */
export async function compareWithLive(
  entries: AsyncIterable<Pair>,
  { live, signal }: { readonly live: AsyncIterator<Pair>; readonly signal: AbortSignal },
): Promise<Preview> {
  const none = (): Preview[Difference] => ({ count: 0, firstKeys: [] });
  const preview = { missing: none(), different: none(), equal: none() };
  let current = await live.next();
  for await (const { key, value } of entries) {
    while (current.done !== true && compareBytes(current.value.key, key) < 0) {
      signal.throwIfAborted();
      current = await live.next();
    }
    let group = preview.missing;
    if (current.done !== true && equalBytes(current.value.key, key)) {
      group = equalBytes(current.value.value, value) ? preview.equal : preview.different;
    }
    group.count += 1;
    // A view would keep its whole chunk in memory.
    if (group.firstKeys.length < LISTED_KEYS_MAX) group.firstKeys.push(Uint8Array.from(key));
  }
  await live.return?.();
  return preview;
}

/** `written` and `kept` are what the restore itself would report. */
export function previewToJson(preview: Preview, { overwrite }: { overwrite: boolean }): object {
  const { missing, different, equal } = preview;
  const existing = different.count + equal.count;
  const [overwritten, kept] = overwrite ? [existing, 0] : [0, existing];
  const list = (keys: readonly Uint8Array[]): object[] => keys.map((key) => bytesToJson({ key }));
  return {
    dryRun: true,
    written: missing.count + overwritten,
    kept,
    created: missing.count,
    overwritten,
    different: different.count,
    createdKeys: list(missing.firstKeys),
    differentKeys: list(different.firstKeys),
  };
}

/** A line for each key whose value is missing or differs, and then the totals. */
export function describePreview(
  { missing, different, equal }: Preview,
  { overwrite, name }: { readonly overwrite: boolean; readonly name: string },
): string {
  const verb = overwrite ? 'overwrite' : 'keep';
  const list = (action: string, { count, firstKeys }: Preview[Difference]): string[] => [
    ...firstKeys.map((key) => `Would ${action} ${describeBytes(key)}\n`),
    ...(count > firstKeys.length ? [`... and ${count - firstKeys.length} more\n`] : []),
  ];
  const existing = counted(different.count + equal.count, 'existing key');
  const total = `Restoring from backup ${name} would create ${counted(missing.count, 'key')} and ${verb} ${existing}, ${different.count} with another value than in the backup\n`;
  return [...list('create', missing), ...list(verb, different), total].join('');
}
