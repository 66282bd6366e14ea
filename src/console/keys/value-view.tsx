// Shows a value as text, JSON or hex. A long value is shown in portions.

import { useMemo, useState } from 'preact/hooks';
import { type Bytes, textOf } from '../model/bytes.ts';
import { countOf } from '../model/format.ts';
import { hexDump, isJson, jsonSpans, textSpans } from '../model/value-views.ts';
import { Button, Choice, Empty } from '../ui/elements.tsx';

type View = 'Text' | 'JSON' | 'Hex';

/** In bytes for hex, and otherwise in UTF-16 code units. */
const PORTION = 16_384;

export function ValueView({ value, label }: { value: Bytes; label: string }) {
  const text = useMemo(() => textOf(value), [value]);
  const views = useMemo((): readonly View[] => {
    if (text === undefined) return ['Hex'];
    return isJson(text) ? ['Text', 'JSON', 'Hex'] : ['Text', 'Hex'];
  }, [text]);
  const [chosen, setChosen] = useState<View>(/^\s*[{[]/.test(text ?? '') ? 'JSON' : 'Text');
  const [limit, setLimit] = useState(PORTION);
  const view = views.includes(chosen) ? chosen : (views[0] ?? 'Hex');
  const content = useMemo(() => {
    if (view === 'Hex' || text === undefined) return hexDump(value.subarray(0, limit));
    const spans = (view === 'JSON' ? jsonSpans : textSpans)(text.slice(0, limit));
    return spans.map((span) =>
      span.kind === 'plain' ? span.text : <span class={span.kind}>{span.text}</span>,
    );
  }, [value, text, view, limit]);
  const isCut = limit < (view === 'Hex' ? value : (text ?? value)).length;
  return (
    <div class="value">
      <div class="toolbar">
        <span class="muted">
          {label} · {countOf(value.length, 'byte')} {text === undefined && '· not UTF-8'}
        </span>
        <Choice label="View" options={views} value={view} onChange={setChosen} />
      </div>
      {value.length === 0 ? (
        <Empty title="The value is empty" />
      ) : (
        <pre class={view.toLowerCase()} tabIndex={0}>
          {content}
        </pre>
      )}
      {isCut && (
        <div class="toolbar">
          <span class="muted">Only the beginning is shown.</span>
          <Button onClick={() => setLimit(4 * limit)}>Show more</Button>
        </div>
      )}
    </div>
  );
}
