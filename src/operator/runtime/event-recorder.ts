// Records the Kubernetes events that `kubectl describe` shows. Events are informational, so
// recording one never fails or blocks the caller.
//
// - A repeated event increments the count of its series, which is written at most once a minute.
// - The number of distinct events per object and reason is limited. A message that contains a
//   changing number could otherwise fill etcd or crowd out other reasons.

import { formatTime, type Timer } from '../../lib/kernel/clock.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { ProcessPorts } from '../kube/process-ports.ts';
import { storableText } from '../kube/storable-text.ts';

export interface EventInput {
  readonly about: KubeObject;
  readonly type: 'Normal' | 'Warning';
  /** One CamelCase word, such as `VolumeReplaced`. */
  readonly reason: string;
  readonly message: string;
}

export interface EventRecorderOptions extends ProcessPorts {
  readonly api: Pick<KubeClient, 'apply'>;
  /** The operator replica that reports the events. */
  readonly identity: string;
}

interface Series {
  readonly about: string;
  readonly event: KubeObject;
  count: number;
  lastAt: number;
  lastTime: string;
  writtenAt: number;
  timer: Timer | undefined;
}

const CONTROLLER = 'matrixkv.io/operator';
/** An event that recurs after this long starts a new series. */
const SERIES_MS = 600_000;
const WRITE_AGAIN_MS = 60_000;
const EVENTS_PER_REASON_MAX = 25;
const EVENTS_MAX = 1_000;
/** Length limits of the Events API. */
const NOTE_BYTES_MAX = 1_000;
const WORD_LENGTH_MAX = 128;
const NAME_LENGTH_MAX = 240;

export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #series = new Map<string, Series>();
  readonly #unwritten = new Set<Series>();
  #writing: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  record(input: EventInput): void {
    if (this.#isClosed) return;
    const { about, type, reason, message } = input;
    const now = this.#options.clock.now();
    this.#forgetOld(now);
    const object = `${about.kind} ${formatKey(keyOf(about))} ${about.metadata.uid} ${reason}`;
    const id = JSON.stringify([object, type, reason, message]);
    const known = this.#series.get(id);
    if (known !== undefined) {
      this.#repeat(known, now);
    } else if (this.#hasCapacity(object)) {
      const lastTime = this.#time();
      const event = this.#eventOf(input, lastTime);
      const times = { lastAt: now, lastTime, writtenAt: now };
      const series = { about: object, event, count: 1, timer: undefined, ...times };
      this.#series.set(id, series);
      this.#write(series);
    } else
      this.#options.observer.log.debug(
        { object, reason },
        'Dropped an event: too many distinct events',
      );
  }

  /** Stops accepting events and writes the pending ones. Drops them after a failed write. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { timer } of this.#series.values()) timer?.cancel();
    await this.#writing;
  }

  #repeat(series: Series, now: number): void {
    series.count += 1;
    series.lastAt = now;
    series.lastTime = this.#time();
    series.timer ??= this.#options.clock.after(
      Math.max(0, series.writtenAt + WRITE_AGAIN_MS - now),
      () => {
        series.timer = undefined;
        this.#write(series);
      },
    );
  }

  #forgetOld(now: number): void {
    for (const [id, { lastAt, timer }] of this.#series) {
      if (now - lastAt >= SERIES_MS && timer === undefined) this.#series.delete(id);
    }
  }

  #hasCapacity(object: string): boolean {
    const ofObject = [...this.#series.values()].filter(({ about }) => about === object);
    return ofObject.length < EVENTS_PER_REASON_MAX && this.#series.size < EVENTS_MAX;
  }

  #write(series: Series): void {
    this.#unwritten.add(series);
    this.#writing ??= this.#writeAll().finally(() => {
      this.#writing = undefined;
    });
  }

  /** Writes sequentially, so that a burst of events does not cause a burst of requests. */
  async #writeAll(): Promise<void> {
    const { api, clock, observer } = this.#options;
    for (const series of this.#unwritten) {
      this.#unwritten.delete(series);
      series.writtenAt = clock.now();
      const { event, count, lastTime } = series;
      const repeated = count === 1 ? {} : { series: { count, lastObservedTime: lastTime } };
      try {
        await api.apply({ ...event, ...repeated });
      } catch (error) {
        const text = messageOf(error);
        observer.log.warn({ event: event.metadata.name, error: text }, 'Cannot write an event');
        if (this.#isClosed) this.#unwritten.clear();
      }
    }
  }

  #eventOf({ about, type, reason, message }: EventInput, eventTime: string): KubeObject {
    const { random, identity } = this.#options;
    const { kind, apiVersion } = KINDS.event;
    const { name, namespace, uid, resourceVersion } = about.metadata;
    const suffix = random
      .below(2 ** 32)
      .toString(16)
      .padStart(8, '0');
    const event = {
      apiVersion,
      kind,
      metadata: {
        namespace: namespace ?? 'default',
        name: `${name.slice(0, NAME_LENGTH_MAX)}.${suffix}`,
      },
      eventTime,
      type,
      reason: reason.slice(0, WORD_LENGTH_MAX),
      action: reason.slice(0, WORD_LENGTH_MAX),
      note: storableText(message, NOTE_BYTES_MAX),
      regarding: {
        apiVersion: about.apiVersion,
        kind: about.kind,
        namespace,
        name,
        uid,
        resourceVersion,
      },
      reportingController: CONTROLLER,
      reportingInstance: identity.slice(0, WORD_LENGTH_MAX),
    };
    return event;
  }

  /** Formats a MicroTime, which requires six fractional digits. */
  #time(): string {
    return formatTime(this.#options.clock.wallNow()).replace('Z', '000Z');
  }
}
