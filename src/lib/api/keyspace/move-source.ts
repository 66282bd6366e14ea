// How the `source` of a keyspace shows that it was moved from another cluster (ADR 0086).

const PREFIX = 'move of ';

export function moveOriginOf(origin: string): string {
  return `${PREFIX}${origin}`;
}

export function isMoveSource(source: string): boolean {
  return source.startsWith(PREFIX);
}
