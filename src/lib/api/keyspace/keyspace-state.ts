// The state of a keyspace, with its cause and remedy. `mkv`, the console and the operator all
// derive it here from what the HTTP API reports, so they cannot disagree.

import { counted } from '../../kernel/quantity.ts';
import { isUnreachable, type Keyspace, type ListedStore, type Shard } from '../admin/cluster.ts';
import { explainFull } from './keyspace-fullness.ts';
import type { KeyspaceSurvey } from './keyspace-service.ts';

/** What clients can do in each state. The most severe state comes first. */
export const KEYSPACE_STATES = {
  Unavailable: 'nothing',
  Deleting: 'nothing',
  /** A restore or copy is running or was interrupted. The cluster cannot tell which. */
  Incomplete: 'nothing',
  ReadOnly: 'read',
  OutOfDisk: 'read',
  Full: 'read',
  /** Like `Incomplete`, but the keyspace serves its old content meanwhile. */
  ReplacementPending: 'write',
  Available: 'write',
} as const;

export type KeyspaceStateName = keyof typeof KEYSPACE_STATES;

export interface KeyspaceState {
  readonly name: string;
  readonly state: KeyspaceStateName;
  /** Such as `keyspace a is read-only, so it rejects all writes`. */
  readonly message: string;
  /** Empty if nothing needs to be done. Commands are in backticks. */
  readonly remedy: string;
}

/** A keyspace that does not respond. `lostNodes` are the unreachable nodes of its replicas. */
export interface SilentKeyspace {
  readonly name: string;
  readonly phase: 'unavailable';
  readonly lostNodes?: readonly string[];
}

export type ObservedKeyspace =
  | SilentKeyspace
  | Pick<Keyspace, 'name' | 'phase' | 'source' | 'keys' | 'readOnly' | 'full' | 'replacement'>;

export type SurveyedKeyspace = Keyspace | (SilentKeyspace & KeyspaceSurvey['unavailable'][number]);

export interface Placement {
  readonly shards: readonly Shard[];
  readonly stores: readonly ListedStore[];
}

/** The most severe state that applies. */
export function stateOf(keyspace: ObservedKeyspace): KeyspaceState {
  return problemsOf(keyspace)[0] ?? finding(keyspace, 'Available', 'accepts reads and writes');
}

/** All states that apply except `Available`, the most severe first. */
export function problemsOf(keyspace: ObservedKeyspace): readonly KeyspaceState[] {
  if (keyspace.phase === 'unavailable') return [unavailable(keyspace)];
  if (keyspace.phase === 'deleting') return [finding(keyspace, 'Deleting', 'is being deleted')];
  const { name, phase, readOnly, full = [], replacement } = keyspace;
  const problems: KeyspaceState[] = [];
  const resume = `if that has stopped, run it again, or \`mkv keyspace discard ${name}\``;
  if (phase === 'loading') {
    const fact = `is closed until its restore or copy has finished, and has ${loaded(keyspace)}`;
    problems.push(finding(keyspace, 'Incomplete', fact, resume));
  } else if (readOnly === true) {
    const remedy = `unless it has moved to another cluster, run \`mkv keyspace set ${name} --no-read-only\``;
    problems.push(finding(keyspace, 'ReadOnly', 'is read-only, so it rejects all writes', remedy));
  }
  if (full.length > 0) {
    const { cause, remedy } = explainFull(full);
    const state = full.includes('disk') || full.includes('share') ? 'OutOfDisk' : 'Full';
    problems.push(finding(keyspace, state, `is full because ${cause}`, remedy));
  }
  if (replacement !== undefined) {
    const fact = `serves its old content, and a restore has loaded an unfinished replacement with ${loaded(replacement)}`;
    problems.push(finding(keyspace, 'ReplacementPending', fact, resume));
  }
  return problems;
}

/** The problems of all keyspaces, the most severe first. */
export function problemsOfAll(keyspaces: readonly ObservedKeyspace[]): readonly KeyspaceState[] {
  return keyspaces.flatMap(problemsOf).sort((a, b) => severityOf(b) - severityOf(a));
}

export function severityOf({ state }: KeyspaceState): number {
  return Object.keys(KEYSPACE_STATES).reverse().indexOf(state);
}

export function isFull({ state }: KeyspaceState): boolean {
  return state === 'Full' || state === 'OutOfDisk';
}

export function describeState({ message, remedy }: KeyspaceState): string {
  return remedy === '' ? message : `${message}: ${remedy}`;
}

/** All keyspaces by name. With a placement, the unavailable ones name their lost nodes. */
export function surveyed(survey: KeyspaceSurvey, placement?: Placement): SurveyedKeyspace[] {
  const silent = survey.unavailable.map((one) => ({
    ...one,
    phase: 'unavailable' as const,
    ...(placement && { lostNodes: lostNodesOf(one.shardId, placement) }),
  }));
  return [...survey.keyspaces, ...silent].sort((a, b) => (a.name < b.name ? -1 : 1));
}

function lostNodesOf(shardId: number, { shards, stores }: Placement): readonly string[] {
  const { replicas = [] } = shards.find(({ id }) => id === shardId) ?? {};
  return stores
    .filter((store) => isUnreachable(store) && replicas.some(({ storeId }) => storeId === store.id))
    .map(({ name }) => name)
    .sort();
}

function unavailable(keyspace: SilentKeyspace): KeyspaceState {
  const { name, lostNodes = [] } = keyspace;
  const nodes = lostNodes.join(' and ');
  const [cause, start] =
    lostNodes.length === 0
      ? ['no leader responds', 'start the nodes of its replicas']
      : [`${nodes} ${lostNodes.length === 1 ? 'is' : 'are'} unreachable`, `start ${nodes}`];
  const remedy = `${start}, or if the data is lost, run \`mkv keyspace give-up ${name}\` and restore a backup`;
  return finding(keyspace, 'Unavailable', `is unavailable because ${cause}`, remedy);
}

function loaded({ keys, source }: Pick<Keyspace, 'keys' | 'source'>): string {
  return `${counted(keys, 'key')} from ${source}`;
}

function finding(
  { name }: ObservedKeyspace,
  state: KeyspaceStateName,
  fact: string,
  remedy = '',
): KeyspaceState {
  return { name, state, message: `keyspace ${name} ${fact}`, remedy };
}
