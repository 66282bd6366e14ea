// The map of all replicas: one strip per node, grouped by zone. Highlights and animations are
// elements above the canvases, so a canvas is painted only when its data changes.

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Shard, Store } from '../../lib/api/admin/cluster.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import type { ShardList } from '../api/cluster-api.ts';
import { NodeLink, NodeStatus, prophetRole, ShardRange } from '../cluster/labels.tsx';
import { countOf } from '../model/format.ts';
import { cellAt, cellBox, fitsNames, layoutMap, type MapLayout } from '../model/map-layout.ts';
import { type ClusterNode, isOffline, storeName, type Topology, zonesOf } from '../model/nodes.ts';
import { roleOf, stateOf } from '../model/shards.ts';
import { useWidth } from '../ui/hooks.ts';
import { useSession } from '../ui/session.ts';
import { paintStrip } from './paint-strip.ts';

interface Pointer {
  readonly index: number;
  readonly x: number;
  readonly y: number;
}

const TOOLTIP = { width: 240, height: 170, offset: 16 };
const LEVEL_NAME_PITCH_MIN = 80;

export function ReplicaMap({ topology, list }: { topology: Topology; list: ShardList }) {
  const axis = useRef<HTMLDivElement>(null);
  const width = useWidth(axis);
  const count = list.shards.length;
  const layout = useMemo(() => layoutMap({ shards: count, width }), [count, width]);
  const marks = useMemo(() => marksOf(list), [list]);
  const [pointer, setPointer] = useState<Pointer>();
  const pointed = pointer && list.shards[pointer.index];
  const shared = { layout, shards: list.shards, marks, pointer, onPoint: setPointer };
  const prophets = topology.nodes.filter(({ store }) => store === undefined);
  return (
    <div class="map">
      <div class="map-row map-axis">
        <span>Node</span>
        <div ref={axis}>
          <a href="#/shards">{countOf(count, 'shard')}</a> in key order →
        </div>
      </div>
      {fitsNames(layout) && <KeyspaceNames layout={layout} shards={list.shards} />}
      {zonesOf(topology).map(([zone, nodes], _, zones) => (
        <div key={zone} class="zone">
          {(zone !== '' || zones.length > 1) && <h3>{zone || 'No zone'}</h3>}
          {nodes.map(
            (node) =>
              node.store && <NodeRow key={node.id} node={node} store={node.store} {...shared} />,
          )}
        </div>
      ))}
      {prophets.length > 0 && (
        <div class="zone">
          <h3>Prophet only</h3>
          <div class="prophets">
            {prophets.map((node) => (
              <NodeLabel key={node.id} node={node} detail={prophetRole(node)} />
            ))}
          </div>
        </div>
      )}
      {pointer && pointed && <Tooltip shard={pointed} topology={topology} pointer={pointer} />}
    </div>
  );
}

/** Names each keyspace above its column. The vacant shard for new keyspaces has no name. */
function KeyspaceNames({ layout, shards }: { layout: MapLayout; shards: readonly Shard[] }) {
  const names = shards.flatMap(({ keyspace }, index) =>
    keyspace
      ? [
          <span key={keyspace} title={keyspace} style={{ gridColumn: `${index + 1}` }}>
            {keyspace}
          </span>,
        ]
      : [],
  );
  if (names.length === 0) return null;
  return (
    <div class="map-row map-axis">
      <span />
      <div
        class={`keyspace-names ${layout.pitchX < LEVEL_NAME_PITCH_MIN ? 'vertical' : ''}`}
        style={{ gridAutoColumns: `${layout.pitchX}px` }}
      >
        {names}
      </div>
    </div>
  );
}

interface Mark {
  readonly key: string;
  readonly kind: string;
  readonly storeId: number;
  readonly index: number;
}

interface NodeRowProps {
  readonly node: ClusterNode;
  readonly store: Store;
  readonly layout: MapLayout;
  readonly shards: readonly Shard[];
  readonly marks: readonly Mark[];
  readonly pointer: Pointer | undefined;
  readonly onPoint: (pointer: Pointer | undefined) => void;
}

function NodeRow({ node, store, layout, shards, marks, pointer, onPoint }: NodeRowProps) {
  const { theme } = useSession();
  const canvas = useRef<HTMLCanvasElement>(null);
  const strip = { layout, shards, storeId: store.id, isOffline: isOffline(node) };
  useLayoutEffect(() => {
    if (canvas.current !== null && layout.width > 0) paintStrip(canvas.current, strip);
  }, [layout, shards, strip.isOffline, theme]);
  const pointAt = (event: MouseEvent): Pointer | undefined => {
    const index = cellAt(layout, { x: event.offsetX, y: event.offsetY });
    return index === undefined ? undefined : { index, x: event.clientX, y: event.clientY };
  };
  const open = (event: MouseEvent): void => {
    const shard = shards[pointAt(event)?.index ?? -1];
    if (shard !== undefined) location.hash = `#/shards/${shard.id}`;
  };
  const isPointed = shards[pointer?.index ?? -1]?.replicas.some(
    ({ storeId }) => storeId === store.id,
  );
  const detail = `${countOf(store.shards, 'replica')} · ${countOf(store.leaders, 'leader')}`;
  return (
    <div class="map-row">
      <NodeLabel node={node} detail={detail} />
      <div
        class={`strip ${pointer ? 'pointing' : ''} ${layout.columns < shards.length ? 'wrapped' : ''}`}
        style={{ height: `${layout.height}px` }}
      >
        <canvas
          ref={canvas}
          role="img"
          aria-label={`${node.name}: ${detail}`}
          onMouseMove={(event) => onPoint(pointAt(event))}
          onMouseLeave={() => onPoint(undefined)}
          onClick={open}
        />
        {marks
          .filter(({ storeId }) => storeId === store.id)
          .map(({ key, kind, index }) => (
            <span key={key} class={`mark ${kind}`} style={placeOf(layout, index)} />
          ))}
        {pointer && isPointed && (
          <span class="mark pointed" style={placeOf(layout, pointer.index)} />
        )}
      </div>
    </div>
  );
}

function NodeLabel({ node, detail }: { node: ClusterNode; detail: string }) {
  return (
    <div class="node-label">
      <NodeLink node={node} />
      <NodeStatus node={node} />
      <small>{detail}</small>
    </div>
  );
}

function Tooltip({
  shard,
  topology,
  pointer,
}: {
  shard: Shard;
  topology: Topology;
  pointer: Pointer;
}) {
  const left = Math.max(Math.min(pointer.x + TOOLTIP.offset, innerWidth - TOOLTIP.width - 24), 0);
  const isAbove = pointer.y + TOOLTIP.height > innerHeight;
  const top = pointer.y + (isAbove ? -TOOLTIP.height : TOOLTIP.offset);
  const replicas = shard.replicas.map((replica) => (
    <span key={replica.replicaId} class={`legend ${roleOf(shard, replica)}`}>
      {storeName(topology, replica.storeId)} <span class="muted">{roleOf(shard, replica)}</span>
    </span>
  ));
  return (
    <div class="tooltip" role="tooltip" style={{ translate: `${left}px ${top}px` }}>
      <strong>
        Shard {shard.id} · {stateOf(shard, topology).label}
      </strong>
      <ShardRange shard={shard} />
      <span class="muted">
        {countOf(shard.keys, 'key')} · {formatSize(shard.sizeBytes)}
      </span>
      {replicas}
    </div>
  );
}

/** The cells to animate: recent changes, and learners for as long as they catch up. */
function marksOf({ shards, changes }: ShardList): readonly Mark[] {
  const indexes = new Map(shards.map(({ id }, index) => [id, index]));
  const learners = shards.flatMap(({ id, replicas }) =>
    replicas
      .filter(({ role }) => role === 'learner')
      .map(({ storeId }) => ({ kind: 'learner', shardId: id, storeId, timeMs: 0 })),
  );
  return [...changes, ...learners].flatMap(({ kind, shardId, storeId, timeMs }) => {
    const index = indexes.get(shardId);
    return index === undefined
      ? []
      : [{ key: `${kind} ${shardId} ${timeMs}`, kind, storeId, index }];
  });
}

function placeOf(layout: MapLayout, index: number): Record<string, string> {
  const box = Object.entries(cellBox(layout, index));
  return Object.fromEntries(box.map(([side, pixels]) => [side, `${pixels}px`]));
}
