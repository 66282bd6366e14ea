// Observes a keyspace. Each observation is a mark: its revision and its config, and the time.

import {
  type ChangeService,
  descendsFrom,
  type Epoch,
  type KeyspaceHead,
} from '../../api/keyspace/change-service.ts';
import type { KeyspaceService } from '../../api/keyspace/keyspace-service.ts';
import { hasCode, MatrixError } from '../../kernel/errors.ts';
import type { BackupContext } from '../context.ts';
import { readConfig } from '../create/copy-keyspace.ts';
import type { KeyspaceConfig } from '../format/keyspace-config.ts';
import type { Mark } from '../format/manifest-scope.ts';
import { callOptions } from '../tasks/retried-call.ts';
import type { SteadyClock } from './steady-clock.ts';

export const FOLLOWER_CALL_TIMEOUT_MS = 8000;
/** While the location is down, marks are thinned to one per second, for about 50 minutes. */
const UNSAVED = { denseMax: 600, sparseMs: 1000, max: 3600, configsMax: 8 };

export interface MarksContext extends BackupContext {
  readonly changes: ChangeService;
  readonly keyspaces: KeyspaceService;
  readonly steadyClock: SteadyClock;
}

export interface Head extends KeyspaceHead {
  readonly epochs: readonly Epoch[];
  readonly configTag: string;
}

export interface SeenMark extends Mark {
  readonly configTag: string;
  readonly config: KeyspaceConfig;
  /** Since the previous mark, the history or the clock may have jumped, as at any start. */
  readonly isAfterJump: boolean;
}

export class Marks {
  head: Head | undefined;
  /** The mark of `head`. Undefined if it got none, because its time or its config is unknown. */
  newest: SeenMark | undefined;
  /** Oldest first. All belong to the history of `head`. */
  unsaved: SeenMark[] = [];
  /** Counts the jumps and the new leaders. After each, the saved changes may be another history. */
  era = 0;
  /** On the monotonic clock. */
  changedAt: number;
  readonly #context: MarksContext;
  readonly #name: string;
  #config: Pick<SeenMark, 'config' | 'configTag'> | undefined;
  #steps: number;
  #hasJumped = true;
  #wasMissing = false;

  constructor(context: MarksContext, name: string) {
    this.#context = context;
    this.#name = name;
    this.#steps = context.steadyClock.steps;
    this.changedAt = context.clock.now();
  }

  /** Calls must not overlap. */
  async take(): Promise<void> {
    const { clock, steadyClock } = this.#context;
    const startedAt = clock.now();
    const head = await this.#readHead().catch((error: unknown) => {
      this.#wasMissing ||= hasCode(error, 'NOT_FOUND');
      throw error;
    });
    const at = await steadyClock.label({ startedAt, endedAt: clock.now(), nodeTime: head.at });
    const { steps } = steadyClock;
    if (head.configTag !== this.#config?.configTag) await this.#learnConfig(head);
    this.#advance(head, steps);
    if (at === undefined || head.configTag !== this.#config?.configTag) return;
    this.newest = {
      ...this.#config,
      revision: head.revision,
      at: Math.max(at, (this.unsaved.at(-1)?.at ?? 0) + 1),
      isAfterJump: this.#hasJumped,
    };
    this.#keep(this.newest);
  }

  /** Forgets the marks up to this time. */
  release(at: number): void {
    this.unsaved = this.unsaved.filter((mark) => mark.at > at);
  }

  async #readHead(): Promise<Head> {
    const call = callOptions(this.#context, FOLLOWER_CALL_TIMEOUT_MS);
    const { epochs, configTag, ...head } = await this.#context.changes.head(this.#name, call);
    if (epochs !== undefined && configTag !== undefined) return { ...head, epochs, configTag };
    throw new MatrixError('UNSUPPORTED', 'The node is older than this mkv: upgrade it first');
  }

  /** Learns nothing if the config changes again while it is read. */
  async #learnConfig({ configTag }: Head): Promise<void> {
    const call = callOptions(this.#context, FOLLOWER_CALL_TIMEOUT_MS);
    const status = await this.#context.keyspaces.status(this.#name, call);
    const config = await readConfig(this.#context, status);
    if ((await this.#readHead()).configTag === configTag) this.#config = { config, configTag };
  }

  #advance(head: Head, steps: number): void {
    const previous = this.head ?? head;
    const hasJumped =
      this.#wasMissing || !descendsFrom(head, previous) || (this.head && steps !== this.#steps);
    this.#wasMissing = false;
    if (hasJumped) [this.unsaved, this.#hasJumped] = [[], true];
    if (hasJumped || head.epochs.at(-1)?.id !== previous.epochs.at(-1)?.id) this.era += 1;
    if (head.revision !== previous.revision || head.configTag !== previous.configTag) {
      this.changedAt = this.#context.clock.now();
    }
    [this.head, this.newest, this.#steps] = [head, undefined, steps];
  }

  #keep(mark: SeenMark): void {
    const marks = this.unsaved;
    const isTooDense =
      marks.length > UNSAVED.denseMax && mark.at - (marks.at(-2)?.at ?? 0) < UNSAVED.sparseMs;
    if (isTooDense || marks.length === UNSAVED.max) marks.pop();
    // A config may have a megabyte of users.
    const isNew = mark.config !== marks.at(-1)?.config;
    if (isNew && new Set(marks.map(({ config }) => config)).size >= UNSAVED.configsMax) {
      this.#hasJumped = true;
      return;
    }
    appendMark(marks, mark);
    this.#hasJumped = false;
  }
}

export function isSameState(a: Mark, b: Mark): boolean {
  return a.revision === b.revision && a.configTag === b.configTag;
}

/** Keeps only the first and the last mark of a state, because those between add nothing. */
export function appendMark<M extends Mark & { readonly isAfterJump?: boolean }>(
  marks: M[],
  mark: M,
): void {
  const recent = marks.slice(-2);
  const isRedundant = recent.length === 2 && recent.every((one) => isSameState(one, mark));
  if (isRedundant && !recent[1]?.isAfterJump && !mark.isAfterJump) marks.pop();
  marks.push(mark);
}
