// Places the cells of the replica map. A shard has the same position in the strip of every node,
// so its replicas line up, and a move is a cell that goes from one strip to another.

export interface MapLayout {
  readonly shards: number;
  readonly columns: number;
  /** The distances between cells in CSS pixels, including the gap. */
  readonly pitchX: number;
  readonly pitchY: number;
  readonly gap: number;
  readonly width: number;
  readonly height: number;
}

export interface Box {
  readonly left: number;
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

const LINE = { pitchXMin: 8, pitchXMax: 104, pitchY: 30 };
/** The sizes of square cells, for shards that do not fit on one line. */
const PITCHES = [14, 11, 8, 6, 5];
const PITCH_MIN = 4;
const NAMED_PITCH_MIN = 11;
const HEIGHT_PREFERRED_MAX = 72;

export function layoutMap({ shards, width }: { shards: number; width: number }): MapLayout {
  const single = Math.min(Math.floor(width / Math.max(shards, 1)), LINE.pitchXMax);
  const heightAt = (pitch: number): number => Math.ceil(shards / Math.floor(width / pitch)) * pitch;
  const square = PITCHES.find((pitch) => heightAt(pitch) <= HEIGHT_PREFERRED_MAX) ?? PITCH_MIN;
  const [pitchX, pitchY] = single >= LINE.pitchXMin ? [single, LINE.pitchY] : [square, square];
  const columns = Math.max(Math.floor(width / pitchX), 1);
  const gap = pitchX >= 16 ? 3 : pitchX >= 8 ? 2 : 1;
  const height = Math.max(Math.ceil(shards / columns), 1) * pitchY - gap;
  return { shards, columns, pitchX, pitchY, gap, width, height };
}

/** `index` is the position of the shard in key order. */
export function cellBox({ columns, pitchX, pitchY, gap }: MapLayout, index: number): Box {
  const [left, top] = [(index % columns) * pitchX, Math.floor(index / columns) * pitchY];
  return { left, top, width: pitchX - gap, height: pitchY - gap };
}

/** True if the cells are in one line, and each has room for a vertical name above it. */
export function fitsNames({ shards, columns, pitchX }: MapLayout): boolean {
  return shards <= columns && pitchX >= NAMED_PITCH_MIN;
}

export function cellAt(layout: MapLayout, { x, y }: { x: number; y: number }): number | undefined {
  const column = Math.floor(x / layout.pitchX);
  const index = Math.floor(y / layout.pitchY) * layout.columns + column;
  return x >= 0 && y >= 0 && column < layout.columns && index < layout.shards ? index : undefined;
}
