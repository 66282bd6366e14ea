// What is stored is not what was stored: a record fails its checksum or cannot be what it claims to
// be, or the records of a replica contradict each other. A bug is an assertion and a failing disk
// is a MatrixError, and both end the process; damage is known to concern one replica, which is put
// out of service while the others go on (lesson 23).

export class CorruptionError extends Error {
  override readonly name: string = 'CorruptionError';
}
