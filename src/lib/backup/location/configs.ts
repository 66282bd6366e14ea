// Saves and finds the configs that the marks of a timeline refer to.

import { DecodeError } from '../../kernel/byte-codec.ts';
import { utf8, view } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { parseObject } from '../../kernel/json-reader.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';
import { STORED_CHUNK_BYTES_MAX } from '../format/chunk.ts';
import { configToJson, type KeyspaceConfig, readConfigJson } from '../format/keyspace-config.ts';
import { decodeNamedObject, encodeNamedObject } from '../format/named-object.ts';
import {
  afterSegments,
  type ConfigName,
  configNameOf,
  configObject,
  type Timeline,
  timelinePrefix,
} from '../format/object-names.ts';
import { readObject, writeObject } from './objects.ts';

export function writeConfig(
  context: BackupContext,
  timeline: Timeline,
  { config, ...name }: Omit<ConfigName, 'object'> & { readonly config: KeyspaceConfig },
): Promise<void> {
  const object = configObject(timeline, name);
  const { key, random } = context;
  const json = utf8(JSON.stringify(configToJson(config)));
  const bytes = encodeNamedObject([json], { object, key, random });
  return writeObject(context, { object, bytes });
}

/** Yields the config of each tag. Throws BackupError. */
export async function* readConfigs(
  context: BackupContext,
  timeline: Timeline,
  tags: readonly string[],
): AsyncIterable<KeyspaceConfig> {
  if (tags.length === 0) return;
  const { store, signal, key } = context;
  const prefix = timelinePrefix(timeline);
  const objects = new Map<string | undefined, string>();
  for await (const { name } of store.list(prefix, signal, afterSegments(timeline))) {
    objects.set(configNameOf(name)?.tag, name);
  }
  for (const tag of tags) {
    const object = objects.get(tag);
    if (object === undefined) {
      const text = `The settings and users of keyspace ${timeline.name} with the tag ${tag} are missing from ${prefix}`;
      throw new BackupError(text, { reason: 'missing', object: prefix });
    }
    const stored = await readObject(context, { object, bytesMax: STORED_CHUNK_BYTES_MAX });
    yield decodeNamedObject(stored, { object, key }, (reader) => decodeConfig(reader.rest()));
  }
}

function decodeConfig(json: Uint8Array): KeyspaceConfig {
  try {
    return readConfigJson(parseObject(view(json).toString('utf8')));
  } catch (error) {
    throw new DecodeError(MatrixError.from(error).text);
  }
}
