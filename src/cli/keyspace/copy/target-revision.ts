// Keeps the clients of a keyspace from seeing revisions go back in the etcd that replaces it. A
// watch that resumes at a revision that the etcd has not reached misses changes without an error.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import { shellWord } from '../../output/shell-word.ts';
import type { EtcdClient } from './etcd-client.ts';

export interface RevisionOptions {
  readonly allowLowerRevision?: boolean | undefined;
}

interface Revisions {
  /** The etcd's revision before the first write of any attempt. */
  readonly start: number;
  /** The highest revision that the source's clients may see. */
  readonly seen: number;
  /** Whether the etcd holds an unfinished copy. */
  readonly hasKeys: boolean;
}

type Target = RevisionOptions & { readonly etcd: EtcdClient };

/** What a live move leaves for the writes during it: more than a day at 1,000 per second. */
export const MOVE_REVISIONS = 100_000_000;
/** The margin that the documentation of Kubernetes recommends for a restore. */
const BUMP_MARGIN = 1_000_000_000;

export async function checkRevision(
  { etcd, allowLowerRevision }: Target,
  { start, seen, hasKeys }: Revisions,
): Promise<void> {
  if (start > seen || allowLowerRevision === true) return;
  const members = await etcd.members();
  const peers = members.flatMap(({ name, peerURLs }) => peerURLs.map((url) => `${name}=${url}`));
  const restores = members.map(({ name, peerURLs }) => {
    const words = [
      ...['--bump-revision', `${seen + BUMP_MARGIN}`, '--mark-compacted'],
      ...['--name', name, '--data-dir', `${name}.bumped`],
      ...['--initial-cluster', peers.join(), '--initial-advertise-peer-urls', peerURLs.join()],
    ];
    return `  etcdutl snapshot restore empty.db ${words.map(shellWord).join(' ')}`;
  });
  const lines = [
    `${etcd.description} starts at revision ${start}, but the source's clients may see revisions up to ${seen}, so their watches would miss changes.`,
    `${hasKeys ? 'It holds an unfinished copy, so start it again without data. Then raise' : 'Nothing was written. Raise'} its revision with an etcdutl that has --bump-revision:`,
    `  etcdctl ${etcd.etcdctlFlags} snapshot save empty.db`,
    ...restores,
    'Stop all members, start each with its new data directory, and copy again.',
    'If no client keeps a revision of the source, pass --allow-lower-revision instead',
  ];
  throw new MatrixError('PRECONDITION_FAILED', lines.join('\n'));
}

/** Makes a watch from a revision of the source fail, instead of replaying the etcd's own past. */
export async function compactAbove(
  { etcd, allowLowerRevision }: Target,
  seen: number,
): Promise<void> {
  if (allowLowerRevision === true) return;
  // Only `root` may compact, which an etcd that was restored with `--mark-compacted` does not need.
  if (await etcd.hasRevision(seen)) await etcd.compact(await etcd.revision());
}
