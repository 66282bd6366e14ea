// The report's style sheet, with light and dark themes. The colors are colorblind-safe, and a word,
// border or shape repeats the meaning of each one.

export const REPORT_STYLE = `
:root {
  color-scheme: light dark;
  --page: #ffffff; --ink: #1b1f24; --soft: #59636e; --line: #d8dde3; --band: #f5f7f9;
  --read: #dcebfc; --read-edge: #2f6fb5; --write: #dcf1e2; --write-edge: #2e7d4f;
  --bad: #c0262d; --bad-fill: #fde1e1; --odd: #9a5b00; --odd-fill: #fdf0d8;
  --ok: #3c8f5f; --fail: #d08a1d; --unknown: #8a5bb5; --shade: #c0262d22;
}
@media (prefers-color-scheme: dark) {
  :root {
    --page: #14171b; --ink: #e4e8ec; --soft: #9aa5b1; --line: #363d46; --band: #1b2026;
    --read: #1d3450; --read-edge: #6ca9e8; --write: #1c3d2a; --write-edge: #66b98a;
    --bad: #ff7a7a; --bad-fill: #4a1f22; --odd: #e0a94a; --odd-fill: #40311a;
    --ok: #57ad7c; --fail: #d9a044; --unknown: #b18ad8; --shade: #ff7a7a2b;
  }
}
* { box-sizing: border-box; }
body {
  margin: 0 auto; padding: 28px 28px 60px; max-width: 1400px; background: var(--page);
  color: var(--ink); font: 15px/1.5 system-ui, sans-serif;
}
h1 { font-size: 26px; line-height: 1.25; margin: 0 0 4px; }
h1.violation { color: var(--bad); }
h1.linearizable { color: var(--ok); }
h1.undecided { color: var(--odd); }
h2 { font-size: 17px; margin: 34px 0 8px; }
p { max-width: 76ch; margin: 6px 0; }
.soft { color: var(--soft); }
dl { display: grid; grid-template-columns: max-content 1fr; gap: 2px 18px; margin: 14px 0; }
dt { color: var(--soft); }
dd { margin: 0; overflow-wrap: anywhere; }
pre, .scroll {
  overflow-x: auto; border: 1px solid var(--line); border-radius: 8px; background: var(--page);
}
/* A timeline that overflows starts scrolled to its end, where the violating response is. */
.from-end { direction: rtl; }
.from-end svg { direction: ltr; }
pre { padding: 12px 14px; font: 12.5px/1.55 ui-monospace, monospace; }
ul.legend { display: flex; flex-wrap: wrap; gap: 4px 22px; margin: 10px 0; padding: 0; }
ul.legend li { display: flex; align-items: center; gap: 8px; list-style: none; font-size: 13px; }
ul.legend i { width: 22px; height: 13px; border-radius: 4px; border: 1.5px solid; }
i.read { background: var(--read); border-color: var(--read-edge) !important; }
i.write { background: var(--write); border-color: var(--write-edge) !important; }
i.open { border: 1.5px dashed var(--write-edge) !important; background: var(--write); }
i.culprit { background: var(--bad-fill); border: 2.5px solid var(--bad) !important; }
i.stuck, i.source, i.newer { background: var(--odd-fill); border: 2px dashed var(--odd) !important; }
i.source, i.newer { border-style: solid !important; }
i.ok { background: var(--ok); border-color: var(--ok) !important; }
i.fail { background: var(--fail); border-color: var(--fail) !important; }
i.unknown { background: var(--unknown); border-color: var(--unknown) !important; }
svg { display: block; font: 11px ui-monospace, monospace; }
svg.availability { width: 100%; height: auto; }
svg text { fill: var(--ink); }
svg .band.even { fill: var(--band); }
svg .band.odd { fill: none; }
svg text.lane, svg text.time, svg text.scale { fill: var(--soft); }
svg text.time { text-anchor: middle; }
svg text.scale { text-anchor: end; }
svg .tick { stroke: var(--line); }
svg .gap line { stroke: var(--soft); stroke-dasharray: 2 5; }
svg .gap text { fill: var(--soft); text-anchor: middle; font-style: italic; }
svg .bar rect { stroke-width: 1.3; }
svg .read rect { fill: var(--read); stroke: var(--read-edge); }
svg .write rect { fill: var(--write); stroke: var(--write-edge); }
svg .open rect { stroke-dasharray: 5 3; }
svg .bar text.response { fill: var(--ink); font-weight: 600; }
svg .mark-stuck rect { fill: var(--odd-fill); stroke: var(--odd); stroke-width: 2; stroke-dasharray: 5 3; }
svg .mark-newer rect, svg .mark-source rect { stroke: var(--odd); stroke-width: 2.2; }
svg .mark-culprit rect { fill: var(--bad-fill); stroke: var(--bad); stroke-width: 2.8; }
svg text.flag { fill: var(--odd); font-weight: 600; }
svg .mark-culprit text.flag { fill: var(--bad); }
svg circle.place { fill: var(--ink); }
svg text.place { fill: var(--page); text-anchor: middle; font-weight: 700; }
svg rect.ok { fill: var(--ok); }
svg rect.fail { fill: var(--fail); }
svg rect.unknown { fill: var(--unknown); }
svg rect.silence { fill: var(--shade); }
svg text.silence { fill: var(--bad); }
`;
