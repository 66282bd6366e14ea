// Bounds a map whose keys come from other processes, so that arbitrary keys cannot exhaust memory.

/**
 * Evicts the oldest entry if the map is too large. Call it after each `set`. A Map iterates in
 * insertion order, so to evict the least recently set key, delete a key before setting it again.
 */
export function forgetOldest<Key>(map: Map<Key, unknown> | Set<Key>, sizeMax: number): void {
  if (map.size <= sizeMax) return;
  for (const oldest of map.keys()) {
    map.delete(oldest);
    return;
  }
}
