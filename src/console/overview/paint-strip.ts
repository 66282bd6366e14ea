// Paints the replicas of one node. A canvas keeps thousands of cells out of the DOM.

import type { Shard } from '../../lib/api/admin/cluster.ts';
import { type Box, cellBox, type MapLayout } from '../model/map-layout.ts';
import { type ReplicaRole, roleOf } from '../model/shards.ts';
import { themeValue } from '../ui/hooks.ts';

export interface Strip {
  readonly layout: MapLayout;
  readonly shards: readonly Shard[];
  readonly storeId: number;
  readonly isOffline: boolean;
}

type CellKind = ReplicaRole | 'offline' | 'vacant';

/** Smaller cells are plain squares, which differ in lightness. */
const DETAILED_WIDTH_MIN = 6;
const LABELLED_WIDTH_MIN = 40;
const WORDED_WIDTH_MIN = 80;

export function paintStrip(canvas: HTMLCanvasElement, strip: Strip): void {
  const { layout, shards } = strip;
  canvas.width = Math.round(layout.width * devicePixelRatio);
  canvas.height = Math.round(layout.height * devicePixelRatio);
  const context = canvas.getContext('2d');
  if (context === null) return;
  context.scale(devicePixelRatio, devicePixelRatio);
  context.font = `500 11px ${themeValue('sans')}`;
  context.textAlign = 'center';
  context.textBaseline = 'middle';
  const noun = layout.pitchX >= WORDED_WIDTH_MIN ? 'Shard ' : '';
  const cells = shards.map((shard, index) => ({ shard, box: cellBox(layout, index) }));
  for (const [kind, group] of Map.groupBy(cells, ({ shard }) => kindOf(shard, strip))) {
    const [fill, ink] = [themeValue(`cell-${kind}`), themeValue(`cell-${kind}-ink`)];
    const isDetailed = layout.pitchX - layout.gap >= DETAILED_WIDTH_MIN;
    context.strokeStyle = ink;
    context.fillStyle = !isDetailed && (kind === 'offline' || kind === 'learner') ? ink : fill;
    for (const { box } of group) {
      if (isDetailed) paintCell(context, { box, kind });
      else context.fillRect(box.left, box.top, box.width, box.height);
    }
    if (!isDetailed || kind === 'vacant') continue;
    context.fillStyle = ink;
    for (const { box, shard } of group) paintMark(context, { box, kind, label: noun + shard.id });
  }
}

function kindOf(shard: Shard, { storeId, isOffline }: Strip): CellKind {
  const replica = shard.replicas.find((candidate) => candidate.storeId === storeId);
  if (replica === undefined) return 'vacant';
  return isOffline ? 'offline' : roleOf(shard, replica);
}

function paintCell(
  context: CanvasRenderingContext2D,
  { box, kind }: { box: Box; kind: CellKind },
): void {
  const inset = kind === 'learner' ? 0.5 : 0;
  const { left, top, width, height } = box;
  context.beginPath();
  context.roundRect(
    left + inset,
    top + inset,
    width - 2 * inset,
    height - 2 * inset,
    Math.min(width / 4, 4),
  );
  context.fill();
  if (kind === 'learner') context.stroke();
}

/** A dot marks a leader and a cross an offline replica. A wide cell also shows the shard's id. */
function paintMark(
  context: CanvasRenderingContext2D,
  { box, kind, label }: { box: Box; kind: CellKind; label: string },
): void {
  const isLabelled = box.width >= LABELLED_WIDTH_MIN;
  const hasMark = kind === 'leader' || kind === 'offline';
  const [centre, y] = [box.left + box.width / 2, box.top + box.height / 2];
  if (isLabelled) context.fillText(label, centre + (hasMark ? 5 : 0), y + 0.5, box.width - 16);
  const x = isLabelled ? box.left + 9 : centre;
  const radius = Math.min(box.width / 5, 2.5);
  context.beginPath();
  if (kind === 'leader') {
    context.arc(x, y, radius, 0, 2 * Math.PI);
    context.fill();
  } else if (kind === 'offline') {
    for (const side of [radius, -radius]) {
      context.moveTo(x - side, y - radius);
      context.lineTo(x + side, y + radius);
    }
    context.stroke();
  }
}
