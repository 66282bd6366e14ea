// A node's logger and metrics registry.

import {
  type ObserverOptions,
  observeProgram,
  type ProgramObserver,
} from '../../lib/telemetry/program-observer.ts';
import { METRICS } from './metrics.ts';

export type NodeObserver = ProgramObserver;

export function createObserver(
  options: Omit<ObserverOptions, 'metrics' | 'loopDelayMetric' | 'droppedLinesMetric'>,
): NodeObserver {
  const loopDelayMetric = 'matrixkv_node_event_loop_delay_seconds';
  const droppedLinesMetric = 'matrixkv_node_dropped_log_lines_total';
  return observeProgram({ ...options, metrics: METRICS, loopDelayMetric, droppedLinesMetric });
}
