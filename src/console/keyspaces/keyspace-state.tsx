// Shows the state of keyspaces: as a label, and as notices with the remedy.

import {
  type KeyspaceState,
  type ObservedKeyspace,
  problemsOfAll,
  type SurveyedKeyspace,
  stateOf,
  surveyed,
} from '../../lib/api/keyspace/keyspace-state.ts';
import { NodeLink } from '../cluster/labels.tsx';
import { countOf } from '../model/format.ts';
import { STATE_LOOKS } from '../model/keyspace-states.ts';
import { Notice, Prose, Status } from '../ui/elements.tsx';
import { keysLink } from '../ui/route.ts';
import { useSession } from '../ui/session.ts';

const NOTICES_MAX = 3;

/** The keyspaces of the cluster by name. Undefined until they are loaded, or without `monitor`. */
export function useKeyspaces(): readonly SurveyedKeyspace[] | undefined {
  const { survey, shards, topology } = useSession();
  const stores = topology.data?.nodes.flatMap(({ store }) => store ?? []) ?? [];
  return survey.data && surveyed(survey.data, { shards: shards.data?.shards ?? [], stores });
}

export function StateLabel(props: { keyspace: ObservedKeyspace; isStale: boolean }) {
  const { tone, label } = STATE_LOOKS[stateOf(props.keyspace).state];
  if (props.isStale) return <Status tone="neutral" label={`Was ${label.toLowerCase()}`} />;
  return <Status tone={tone} label={label} />;
}

export function StateNotices({ keyspaces }: { keyspaces: readonly ObservedKeyspace[] }) {
  const problems = problemsOfAll(keyspaces);
  const more = problems.length - NOTICES_MAX;
  return (
    <>
      {problems.slice(0, NOTICES_MAX).map((problem) => (
        <StateNotice key={`${problem.name} ${problem.state}`} problem={problem} />
      ))}
      {more > 0 && (
        <Notice tone="info">
          The <a href="#/keyspaces">list of keyspaces</a> shows {countOf(more, 'more problem')}.
        </Notice>
      )}
    </>
  );
}

function StateNotice({ problem: { name, state, message, remedy } }: { problem: KeyspaceState }) {
  const { canAdminister } = useSession().access;
  const link = keysLink({ keyspace: name });
  const subject = location.hash.split('?')[0] === link ? name : <a href={link}>{name}</a>;
  return (
    <Notice tone={STATE_LOOKS[state].tone}>
      <p>
        Keyspace {subject}
        {message.slice(`keyspace ${name}`.length)}.
      </p>
      {remedy !== '' && (
        <p>
          <strong>{canAdminister ? 'Next step' : 'Next step, with an administrator'}:</strong>{' '}
          <Prose text={remedy} />.
        </p>
      )}
      {state === 'Unavailable' && <Replicas name={name} />}
    </Notice>
  );
}

function Replicas({ name }: { name: string }) {
  const { shards, topology } = useSession();
  const shard = shards.data?.shards.find(({ keyspace }) => keyspace === name);
  if (shard === undefined || topology.data === undefined) return null;
  const nodes = topology.data.nodes.filter(({ store }) =>
    shard.replicas.some(({ storeId }) => storeId === store?.id),
  );
  return (
    <p>
      Its <a href={`#/shards/${shard.id}`}>shard {shard.id}</a> has replicas on{' '}
      {nodes.map((node, at) => [at > 0 && ', ', <NodeLink key={node.id} node={node} />])}.
    </p>
  );
}
