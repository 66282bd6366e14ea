// `node steady-writer.ts <directory>` writes continuously until it is killed, and prints the number
// of each completed write. Tables and logs are small, so that kills hit every stage of their
// lifecycle.

import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { generateBytes, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';

const [directory = ''] = process.argv.slice(2);
const tuning = { writeBufferBytes: 100_000, fileBytes: 1 << 20 };
const engine = await openStorage({
  directory,
  clock: new SystemClock(),
  observer: NOOP_OBSERVER,
  tuning,
});
const random = new SeededRandom(process.pid);
const last = engine.get(utf8('last'));
for (let number = last === undefined ? 1 : Number(Buffer.from(last)) + 1; ; number += 1) {
  const key = utf8(`key-${random.below(1000)}`);
  await engine.write([
    { type: 'put', key: utf8('last'), value: utf8(String(number)) },
    { type: 'put', key, value: generateBytes(random, 1 + random.below(5000)) },
  ]);
  process.stdout.write(`${number}\n`);
}
