// People who ask about the cluster should hear soon that no answer can come. Without a majority of
// its members Prophet has no leader, however long one waits: so while an answer is late, the
// members are asked whether they are there, and those that are not are named.

import { sleep } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { isClaimed } from '../../kernel/membership.ts';
import type { AddressBook } from '../cluster/address-book.ts';
import { askHistory, type HistoryQuestion } from '../identity/member-history.ts';

export interface MajorityWatch extends HistoryQuestion {
  readonly addressBook: AddressBook;
  /** Of this node, which need not be asked whether it is there. */
  readonly nodeName: string;
}

/** Answers take a few milliseconds, unless something is wrong. */
const PATIENCE_MS = 500;

/** The answer of Prophet, or UNAVAILABLE as soon as it is known that Prophet has no majority. */
export async function whileMajority<Answer>(
  answer: Promise<Answer>,
  watch: MajorityWatch,
): Promise<Answer> {
  const settled = new AbortController();
  try {
    return await Promise.race([answer, missMajority(watch, settled.signal).then(() => answer)]);
  } finally {
    settled.abort();
  }
}

/** Rejects when a majority is missed; resolves when nobody waits for that any more. */
async function missMajority(watch: MajorityWatch, settled: AbortSignal): Promise<void> {
  const { clock, addressBook, nodeName } = watch;
  // While the membership changes, only the leader knows who votes.
  const { members, membership } = addressBook;
  if (membership?.members.some((member) => member.isLeaving || !isClaimed(member))) return;
  for (;;) {
    await sleep(clock, PATIENCE_MS, settled);
    if (settled.aborted) return;
    const answers = await Promise.all(
      members.map(async ({ name, address }) => ({
        name,
        isThere: name === nodeName || (await askHistory(watch, address)) !== 'unknown',
      })),
    );
    const there = answers.filter(({ isThere }) => isThere).map(({ name }) => name);
    const missing = answers.filter(({ isThere }) => !isThere).map(({ name }) => name);
    if (there.length <= members.length / 2) throw noMajority({ there, missing });
  }
}

/** Another node may see more of the members: this one may be the one that is cut off. */
function noMajority({
  there,
  missing,
}: {
  readonly there: readonly string[];
  readonly missing: readonly string[];
}): MatrixError {
  const total = there.length + missing.length;
  const answering = there.length === 0 ? 'none answers' : `only ${there.join(', ')} answers`;
  return new MatrixError(
    'UNAVAILABLE',
    `Prophet has no majority: of its ${total} members ${answering}, not ${missing.join(', ')}. ` +
      'Start the missing nodes (in a local cluster: `npx mkv local start`); ' +
      'if their disks are gone, see docs/operate/recovery.md',
    { retry: 'elsewhere' },
  );
}
