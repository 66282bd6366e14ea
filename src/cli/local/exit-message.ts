// Extracts a node's exit message from the end of its log: the last plain-text line from standard
// error, or else the last JSON line with an error level.

import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { isObject, parseObjectOrEmpty } from '../../lib/kernel/json-reader.ts';

const TAIL_BYTES_MAX = 64 * 1024;
const SENTENCE_LENGTH_MAX = 500;

export function logSize(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** Reads only from `start`, the offset at which this run began. Empty if there is no message. */
export function readExitMessage(path: string, start: number): string {
  let tail: string;
  try {
    tail = readTail(path, start);
  } catch {
    return ''; // The log file was deleted while the node ran.
  }
  const lines = tail.split('\n').filter((line) => line.trim() !== '');
  const sentence = lines.findLast(
    (line) => !line.startsWith('{') && !/^\s+at |^\s|^Node\.js v/.test(line),
  );
  const message = sentence ?? lines.map(errorIn).findLast((text) => text !== '') ?? '';
  return message.slice(0, SENTENCE_LENGTH_MAX).trim();
}

function readTail(path: string, start: number): string {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const from = Math.max(start, size - TAIL_BYTES_MAX);
    const buffer = Buffer.alloc(Math.max(0, size - from));
    const length = readSync(file, buffer, 0, buffer.length, from);
    return buffer.toString('utf8', 0, length);
  } finally {
    closeSync(file);
  }
}

function errorIn(line: string): string {
  // The tail may begin in the middle of a line.
  const json = parseObjectOrEmpty(line);
  if (json['level'] !== 'error' && json['level'] !== 'fatal') return '';
  const cause = Object.values(json).find((value) => isObject(value) && 'message' in value);
  const detail = isObject(cause) ? `: ${String(cause['message'])}` : '';
  return `${String(json['msg'])}${detail}`;
}
