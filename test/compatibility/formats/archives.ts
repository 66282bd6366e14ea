// Packs and unpacks the directory of a local cluster.

import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { constants, gunzipSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib';

/** The window spans all nodes, so what their logs share is stored once. */
const PARAMETERS = {
  [constants.ZSTD_c_compressionLevel]: 19,
  [constants.ZSTD_c_windowLog]: 27,
  [constants.ZSTD_c_enableLongDistanceMatching]: 1,
};

export function pack(directory: string, archive: string): void {
  const tar = execFileSync('tar', ['-cf', '-', '-C', directory, '.'], { maxBuffer: 2 ** 30 });
  writeFileSync(archive, zstdCompressSync(tar, { params: PARAMETERS }));
}

export function unpack(archive: string, directory: string): void {
  const decompress = archive.endsWith('.gz') ? gunzipSync : zstdDecompressSync;
  mkdirSync(directory, { recursive: true });
  execFileSync('tar', ['-xf', '-', '-C', directory], { input: decompress(readFileSync(archive)) });
}
