// The list of stores in a heartbeat response. Sending it every time would cost Prophet the square
// of the number of stores, so a store receives it only if its copy is outdated.

import type { Term } from '../../kernel/ids.ts';
import type { StoreHeartbeatRequest, StoreHeartbeatResponse } from './protocol.ts';
import type { ProphetMachine } from './state/prophet-machine.ts';
import { descriptorOf } from './status.ts';

export function storeListFor(
  request: StoreHeartbeatRequest,
  { machine, term }: { readonly machine: ProphetMachine; readonly term: Term },
): Pick<StoreHeartbeatResponse, 'stores' | 'storesRevision'> {
  const { storesRevision } = machine;
  if (request.prophetTerm === term && request.storesRevision === storesRevision) {
    return { storesRevision, stores: [] };
  }
  const stores = [...machine.state.stores.values()]
    .filter((store) => store.state !== 'removed' && store.address !== '')
    .map((store) => ({ incarnation: store.incarnation, ...descriptorOf(store) }));
  return { storesRevision, stores };
}
