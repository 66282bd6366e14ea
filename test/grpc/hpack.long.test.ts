// Compares our HPACK with that of golang.org/x/net. A connection is a list of header blocks that
// share one table.

import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  encodeFields,
  type Field,
  HEADER_LIST_BYTES_MAX,
  HpackDecoder,
  NO_TABLE,
} from '../../src/lib/grpc-server/http2/hpack.ts';
import { ConnectionError } from '../../src/lib/grpc-server/http2/protocol.ts';
import { must } from '../../src/lib/kernel/assert.ts';
import {
  between,
  chance,
  generateBytes,
  type Random,
  SeededRandom,
} from '../../src/lib/kernel/random.ts';
import { findProgram, runProgram } from '../harness/programs.ts';

interface Block {
  /** The encoder resizes its table to each of these before the fields. */
  readonly tableSizes?: readonly number[];
  readonly fields: readonly Field[];
}

/** The fields of a block. Nothing follows an invalid one. */
type Decoded = readonly Field[] | 'invalid';

interface GoBlock {
  readonly fields: readonly { readonly name: string; readonly value: string }[];
  readonly error?: string;
}

const oracle = findProgram('hpack-oracle');
const { skip } = oracle;
const BYTES = Array.from({ length: 256 }, (_, byte) => byte);
const STATIC_NAMES = [':path', ':status', 'content-type', 'authorization', 'www-authenticate'];
/** Go writes its fields as never indexed. */
const SENSITIVE_NAME = 'authorization';
/** Around the limits of an integer's prefix and of its first continuation byte. */
const EDGE_LENGTHS = [0, 126, 127, 128, 254, 255, 256];

test('every byte is decoded from the Huffman code, before every padding', { skip }, async () => {
  // Go uses the code only if it is shorter. Each `0` has five bits.
  const fieldsOf = (byte: number): Field[] =>
    BYTES.slice(10, 18).map((zeros) => ['x', '0'.repeat(zeros) + String.fromCharCode(byte)]);
  const blocks = BYTES.map((byte) => ({ fields: fieldsOf(byte) }));
  const [encoded = []] = await encodeInGo([blocks]);
  assert.ok(encoded.every((block) => !block.includes('0'.repeat(10))));
  assert.deepEqual(
    decode(encoded),
    blocks.map(({ fields }) => fields),
  );
});

test('what Go encodes is decoded, through evictions and table size updates', { skip }, async () => {
  const random = new SeededRandom(1);
  const connections = Array.from({ length: 100 }, () => generateBlocks(random, 30));
  for (const [at, encoded] of (await encodeInGo(connections)).entries())
    assert.deepEqual(
      decode(encoded),
      connections[at]?.map(({ fields }) => fields),
      `connection ${at}`,
    );
});

test('both decoders agree on all blocks of one byte, and on all indexes', { skip }, async () => {
  const random = new SeededRandom(2);
  const histories = await encodeInGo(Array.from({ length: 4 }, () => generateBlocks(random, 6)));
  await compareDecoders(
    histories.flatMap((blocks) => BYTES.map((byte) => [...blocks, Buffer.of(byte)])),
  );
});

test('both decoders agree on mutated blocks, and on the blocks after them', { skip }, async (t) => {
  const random = new SeededRandom(3);
  const originals = await encodeInGo(Array.from({ length: 200 }, () => generateBlocks(random, 3)));
  const connections = Array.from({ length: 5000 }, () => {
    const blocks = pick(random, originals);
    const at = random.below(blocks.length);
    return blocks.with(at, mutate(random, must(blocks[at], 'The block exists')));
  });
  const invalid = (await compareDecoders(connections)).filter((one) => one.includes('invalid'));
  t.diagnostic(`${invalid.length} of ${connections.length} connections are invalid`);
  assert.ok(invalid.length > 1000 && invalid.length < 4000);
});

test('only our limits reject blocks that Go accepts', { skip }, async () => {
  const paddedInteger = (bytes: number) => Buffer.of(0x3f, ...Buffer.alloc(bytes - 2, 0x80), 0);
  // HPACK counts 32 bytes for each field.
  const list = (bytes: number) => encodeFields([['x', 'x'.repeat(bytes - 33)]]);
  await compareDecoders([[paddedInteger(6), list(HEADER_LIST_BYTES_MAX)]]);
  const beyond = [[paddedInteger(7)], [list(HEADER_LIST_BYTES_MAX + 1)]];
  assert.deepEqual(beyond.map(decode), [['invalid'], ['invalid']]);
  assert.ok(!(await decodeInGo(beyond)).flat().includes('invalid'));
});

test('Go decodes what we encode', { skip }, async () => {
  const [statics = []] = await decodeInGo([[Buffer.from(BYTES.slice(0x81, 0x81 + 61))]]);
  const lists = [
    ...statics.filter((fields) => fields !== 'invalid'),
    ...generateBlocks(new SeededRandom(4), 500).map(({ fields }) => fields),
    ...[16_510, 16_511, 60_000].map((length): Field[] => [['long', 'x'.repeat(length)]]),
  ];
  assert.equal(lists[0]?.length, 61);
  const blocks = lists.map(encodeFields);
  const withoutTable = blocks.map((block) => Buffer.concat([NO_TABLE, block]));
  assert.deepEqual(await decodeInGo([blocks, withoutTable]), [lists, lists]);
});

function generateBlocks(random: Random, count: number): Block[] {
  const names = [...STATIC_NAMES, ...Array.from({ length: 5 }, () => generateText(random))];
  const earlier: Field[] = [];
  const generateField = (): Field => {
    if (earlier.length > 0 && chance(random, 1, 2)) return pick(random, earlier);
    const field: Field = [pick(random, names), generateText(random)];
    earlier.push(field);
    return field;
  };
  const generateSize = (): number => pick(random, [0, random.below(200), random.below(4096), 4096]);
  return Array.from({ length: count }, () => ({
    tableSizes: Array.from(
      { length: chance(random, 1, 5) ? between(random, 1, 3) : 0 },
      generateSize,
    ),
    fields: Array.from({ length: between(random, 1, 8) }, generateField),
  }));
}

/** Go writes text with few arbitrary bytes in the Huffman code, and other text plainly. */
function generateText(random: Random): string {
  const usualLength = chance(random, 1, 8) ? pick(random, EDGE_LENGTHS) : random.below(20);
  const length = chance(random, 1, 200) ? between(random, 3900, 4200) : usualLength;
  const oneIn = pick(random, [1, 20]);
  const byte = (): number =>
    chance(random, 1, oneIn) ? random.below(256) : between(random, 97, 122);
  return String.fromCharCode(...Array.from({ length }, byte));
}

function mutate(random: Random, block: Buffer): Buffer {
  const at = random.below(block.length);
  const splice = (length: number, bytes: Iterable<number>): Buffer =>
    Buffer.concat([block.subarray(0, at), Uint8Array.from(bytes), block.subarray(at + length)]);
  return pick(random, [
    () => splice(1, [block.readUInt8(at) ^ (1 << random.below(8))]),
    () => splice(1, generateBytes(random, 1)),
    () => splice(0, generateBytes(random, between(random, 1, 3))),
    () => splice(between(random, 1, 3), []),
    () => block.subarray(0, at),
    // EOS, or a long padding.
    () => splice(4, [0xff, 0xff, 0xff, 0xff]),
    // A table size update to 4,095, 4,096 or 4,097 bytes, or to a small size, at either end.
    () => Buffer.concat([Buffer.of(0x3f, between(random, 0xe0, 0xe2), 0x1f), block]),
    () => Buffer.concat([Buffer.of(0x3f, random.below(128)), block]),
    () => Buffer.concat([block, Buffer.of(between(random, 0x20, 0x3e))]),
  ])();
}

function pick<T>(random: Random, choices: readonly T[]): T {
  return must(choices[random.below(choices.length)], 'There is a choice');
}

async function compareDecoders(connections: readonly Buffer[][]): Promise<Decoded[][]> {
  const expected = await decodeInGo(connections);
  for (const [at, blocks] of connections.entries()) {
    const hex = blocks.map((block) => block.toString('hex')).join(' ');
    assert.deepEqual(decode(blocks), expected[at], `The decoders disagree on ${hex}`);
  }
  return expected;
}

function decode(blocks: readonly Buffer[]): Decoded[] {
  const decoder = new HpackDecoder();
  const decoded: Decoded[] = [];
  try {
    for (const block of blocks) decoded.push(decoder.decode(block).fields);
  } catch (error) {
    if (!(error instanceof ConnectionError)) throw error;
    decoded.push('invalid');
  }
  return decoded;
}

async function encodeInGo(connections: readonly Block[][]): Promise<Buffer[][]> {
  const toGo = ([name, value]: Field) => ({
    name: btoa(name),
    value: btoa(value),
    isSensitive: name === SENSITIVE_NAME,
  });
  const input = connections.map((blocks) =>
    blocks.map((one) => ({ ...one, fields: one.fields.map(toGo) })),
  );
  const output = await ask<string>('encode', input);
  return output.map((blocks) => blocks.map((block) => Buffer.from(block, 'base64')));
}

async function decodeInGo(connections: readonly Buffer[][]): Promise<Decoded[][]> {
  const input = connections.map((blocks) => blocks.map((block) => block.toString('base64')));
  const fromGo = ({ fields, error }: GoBlock): Decoded =>
    error === undefined ? fields.map(({ name, value }) => [atob(name), atob(value)]) : 'invalid';
  return (await ask<GoBlock>('decode', input)).map((blocks) => blocks.map(fromGo));
}

async function ask<Output>(command: string, input: unknown): Promise<Output[][]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'matrixkv-hpack-'));
  const file = join(folder.path, 'input.json');
  await writeFile(file, JSON.stringify(input));
  return JSON.parse(await runProgram(oracle, [command, file]));
}
