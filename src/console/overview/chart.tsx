// A time series chart whose legend shows the values under the pointer, or else the latest ones.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { formatClock } from '../model/format.ts';
import type { Sample } from '../model/traffic.ts';
import { themeValue, useWidth } from '../ui/hooks.ts';
import { useSession } from '../ui/session.ts';

export interface Series {
  readonly label: string;
  /** Names both a theme colour and the style of the legend's line. */
  readonly color: 'reads' | 'writes' | 'errors';
  /** A thin line without a fill. */
  readonly isMinor?: boolean;
  readonly valueOf: (sample: Sample) => number | undefined;
}

export interface ChartKind {
  readonly series: readonly Series[];
  readonly format: (value: number) => string;
  /** The top of the axis while all values are lower. */
  readonly axisMin: number;
}

const HEIGHT = 132;
const SPAN_SECONDS_MIN = 60;
const DASHES = { reads: [], writes: [5, 3], errors: [2, 3] };

export function Chart({ kind, samples }: { kind: ChartKind; samples: readonly Sample[] }) {
  const { theme, traffic } = useSession();
  const element = useRef<HTMLDivElement>(null);
  const width = useWidth(element);
  const [plot, setPlot] = useState<uPlot>();
  const [cursor, setCursor] = useState<number>();
  useLayoutEffect(() => {
    if (element.current === null) return undefined;
    const hooks = { setCursor: [(self: uPlot) => setCursor(self.cursor.idx ?? undefined)] };
    const created = new uPlot({ ...optionsOf(kind), hooks }, undefined, element.current);
    setPlot(created);
    return () => created.destroy();
  }, [kind, theme]);
  useLayoutEffect(() => plot?.setSize({ width, height: HEIGHT }), [plot, width]);
  useLayoutEffect(() => {
    const lines = kind.series.map((line) => {
      const values = samples.map((sample) => line.valueOf(sample) ?? null);
      // A red line appears only if there are errors.
      return line.color === 'errors' && !values.some(Boolean) ? values.fill(null) : values;
    });
    plot?.setData([samples.map(({ timeMs }) => timeMs / 1_000), ...lines]);
  }, [plot, kind, samples]);
  const latest = traffic.isStale ? undefined : samples.at(-1);
  const shown = cursor === undefined ? latest : samples[cursor];
  return (
    <>
      <dl class="readouts">
        {kind.series.map((line) => {
          const value = shown && line.valueOf(shown);
          return (
            <div key={line.label}>
              <dt class={`${line.color} ${line.isMinor ? 'minor' : ''}`}>{line.label}</dt>
              <dd>{value === undefined ? '–' : kind.format(value)}</dd>
            </div>
          );
        })}
      </dl>
      <div class="chart" ref={element} aria-hidden="true" />
    </>
  );
}

function optionsOf({ series, format, axisMin }: ChartKind): uPlot.Options {
  const axis = {
    stroke: themeValue('muted'),
    font: `11px ${themeValue('sans')}`,
    ticks: { show: false },
  };
  return {
    width: 0,
    height: HEIGHT,
    padding: [8, 24, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: {
        range: ({ data: [times] }) => {
          const end = times[times.length - 1] ?? Date.now() / 1_000;
          return [Math.min(times[0] ?? end, end - SPAN_SECONDS_MIN), end];
        },
      },
      y: { range: (_, __, max) => [0, Math.max((max ?? 0) * 1.1, axisMin)] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 90,
        grid: { show: false },
        values: (_, times) => times.map((time) => formatClock(time * 1_000)),
      },
      {
        ...axis,
        size: 52,
        space: 28,
        grid: { stroke: themeValue('line'), width: 1 },
        values: (_, values) => values.map(format),
      },
    ],
    series: [
      {},
      ...series.map(({ color, isMinor }) => ({
        stroke: themeValue(color),
        width: isMinor ? 1 : 1.75,
        dash: DASHES[color].map((length) => length * devicePixelRatio),
        ...(!isMinor && { fill: `${themeValue(color)}14` }),
        // A value between two gaps has no line, so it needs a point.
        points: { show: false, size: 4, fill: themeValue(color), filter: isolatedPoints },
      })),
    ],
  };
}

function isolatedPoints({ data }: uPlot, series: number): number[] {
  const values = Array.from(data[series] ?? []);
  const has = (at: number): boolean => typeof values[at] === 'number';
  return [...values.keys()].filter((at) => has(at) && !has(at - 1) && !has(at + 1));
}
