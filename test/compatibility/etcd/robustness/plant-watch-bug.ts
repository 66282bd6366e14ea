// Loaded into a node with `--import`. It plants one of the simulator's bugs.

import { must } from '../../../../src/lib/kernel/assert.ts';
import { mutantNamed } from '../../../sim/mutants/mutants.ts';
import { plant } from '../../../sim/mutants/planting.ts';

plant(must(mutantNamed('watch-goes-back'), 'The mutant exists').edits);
