// Planted bugs in the WAL, the blob files and their crash recovery.

import type { Mutant } from './mutant.ts';

export const DISKS: readonly Mutant[] = [
  {
    name: 'log-not-awaited',
    text: 'A write counts as durable before it is in the WAL',
    edits: [
      {
        file: 'node/core/storage/segment-log/segment-log.ts',
        replace: 'await this.#guard.write(() => this.#write(content, sequence));',
        by: 'void this.#guard.write(() => this.#write(content, sequence)).catch(() => {});',
      },
    ],
    scenario: 'blackouts',
    check: /its vote in term/,
    runsMax: 10,
  },
  {
    name: 'log-released-early',
    text: 'A WAL segment is reused while its entries are needed',
    edits: [
      {
        file: 'node/core/storage/logged-engine/logged-engine.ts',
        replace: 'operationsOf(outgrown.records)',
        by: '[]',
      },
    ],
    scenario: 'blackouts',
    check: /which was not on the disk like that/,
    runsMax: 10,
  },
  {
    name: 'entries-forgotten-early',
    text: 'A crash loses both entries and the state applied from them',
    edits: [
      {
        file: 'node/core/storage/logged-engine/recovery.ts',
        replace: 'isInState: hasState(position, sequence)',
        by: 'isInState: true',
      },
    ],
    scenario: 'blackouts',
    check: /which was not on the disk like that/,
    runsMax: 10,
  },
  {
    name: 'members-in-memory',
    text: 'A split or a membership change waits for the next checkpoint',
    edits: [
      {
        file: 'node/core/store/turn-loop.ts',
        replace: "collected.survives = 'everything';",
        by: '',
      },
    ],
    scenario: 'blackouts',
    check: /A term went back/,
    runsMax: 10,
  },
  {
    name: 'blob-not-awaited',
    text: 'A pointer is written before its value is durable',
    edits: [
      {
        file: 'node/core/storage/blob-engine/blob-engine.ts',
        replace: 'await batch.appendTo(files);',
        by: 'void batch.appendTo(files).catch(() => {});',
      },
    ],
    scenario: 'blackouts',
    check: /quarantined.*Record under key/,
    runsMax: 10,
  },
  {
    name: 'blob-removed-early',
    text: 'A blob file is deleted before the values moved out of it are durable',
    edits: [
      {
        file: 'node/core/storage/blob-engine/blob-engine.ts',
        replace: 'await batch.appendTo(files);',
        by: 'for (const { usage } of emptied) await files.remove(usage.file); await batch.appendTo(files);',
      },
    ],
    scenario: 'blackouts',
    check: /quarantined.*Record under key/,
    runsMax: 6,
  },
  {
    name: 'blob-moved-over-newer',
    text: 'A moved value overwrites a newer value of its key',
    edits: [
      {
        file: 'node/core/storage/blob-engine/blob-engine.ts',
        replace: '[...moved, ...given]',
        by: '[...given, ...moved]',
      },
    ],
    scenario: 'blackouts',
    check: /The states of shard .* differ/,
    runsMax: 10,
  },
  {
    name: 'blob-garbage-revived',
    text: 'A value counts as live because its key points into the same file',
    edits: [
      {
        file: 'node/core/storage/blob-engine/blob-collector.ts',
        replace: 'pointer?.file === file && pointer.offset === offset',
        by: 'pointer?.file === file',
      },
    ],
    scenario: 'blackouts',
    check: /The states of shard .* differ/,
    runsMax: 10,
  },
];
