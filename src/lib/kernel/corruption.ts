// Stored data is corrupt: a record fails its checksum or cannot be decoded, or the records of a
// replica are inconsistent. A bug (an assertion) or a disk failure (a MatrixError) terminates the
// process. Corruption affects one known replica, so that replica is quarantined and the others
// continue (lesson 23).

export class CorruptionError extends Error {
  override readonly name: string = 'CorruptionError';
}
