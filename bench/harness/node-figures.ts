// Reads the metrics and the disk usage of a cluster's nodes.

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { call } from '../../test/harness/http-calls.ts';

/** Keyed by sample name and labels, exactly as `/metrics` prints them. */
export type Metrics = ReadonlyMap<string, number>;

export async function readMetrics(url: string): Promise<Metrics> {
  const { body } = await call(`${url}/metrics`);
  const lines = body.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    lines.map((line) => {
      const at = line.lastIndexOf(' ');
      return [line.slice(0, at), Number(line.slice(at + 1))];
    }),
  );
}

const WRITE_BUCKET = /^matrixkv_store_write_seconds_bucket\{le="(?<seconds>[^"]+)"\}$/;

/** Returns an upper bound in milliseconds on a node's disk writes between two metric scrapes. */
export function slowestWriteMs(before: Metrics, after: Metrics): number {
  const buckets = [...after].flatMap(([name, count]) => {
    const seconds = WRITE_BUCKET.exec(name)?.groups?.['seconds'];
    const added = count - (before.get(name) ?? 0);
    return seconds === undefined
      ? []
      : [{ ms: Number(seconds.replace('+Inf', 'Infinity')) * 1_000, added }];
  });
  const all = Math.max(...buckets.map(({ added }) => added));
  return Math.min(...buckets.filter(({ added }) => added === all).map(({ ms }) => ms));
}

export async function directoryBytes(directory: string, namePrefix = ''): Promise<number> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && entry.name.startsWith(namePrefix));
  const sizes = await Promise.all(
    files.map(({ parentPath, name }) =>
      stat(join(parentPath, name)).then(
        ({ size }) => size,
        () => 0, // The database has since deleted the file.
      ),
    ),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}
