// Formats text for HTML and SVG. Keys and values are always escaped.

const ESCAPES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Also replaces control characters and lone surrogates, which are invalid in a document. */
export function escapeText(text: string): string {
  return text
    .replaceAll(/[^\P{Cc}\n\t]|\p{Cs}/gu, '\ufffd')
    .replaceAll(/[&<>"']/g, (character) => ESCAPES[character] ?? '');
}

/** Formats a coordinate, rounded to tenths. */
export function at(coordinate: number): string {
  return String(Math.round(coordinate * 10) / 10);
}

/** Formats a time within a run, for axes and labels. */
export function secondsText(ms: number): string {
  return `${(ms / 1_000).toFixed(3)} s`;
}
