import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * `process.exit` for a busy process. Node waits for its compiler threads, and one of them may wait
 * for a garbage collection that never comes (nodejs/node#54918). Collecting first leaves it room.
 */
export function exitProcess(code: number): never {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
  process.exit(code);
}
