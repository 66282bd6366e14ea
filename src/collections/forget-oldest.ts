// A bound for maps of what others say: whoever makes up names must not fill the memory.

/**
 * Call it after each `set`. A map goes through its keys in the order in which they came: who wants
 * the one that was set longest ago to go first takes a key out before setting it again.
 */
export function forgetOldest<Key>(map: Map<Key, unknown>, sizeMax: number): void {
  if (map.size <= sizeMax) return;
  for (const oldest of map.keys()) {
    map.delete(oldest);
    return;
  }
}
