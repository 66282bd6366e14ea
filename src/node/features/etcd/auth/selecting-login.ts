// `Authenticate` for a client that selects its keyspace by its user, as in
// `etcdctl --user matrixkv-keyspace:NAME`. `:USER:PASSWORD` may follow for a user of that keyspace.

import { isKeyspaceName } from '../../../../lib/api/keyspace/keyspace-name.ts';
import type {
  AuthenticateRequest,
  AuthenticateResponseInit,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { UnaryEtcdCall } from '../etcd-call.ts';
import { EtcdError, etcdError } from '../etcd-error.ts';
import { KEYSPACE_HEADER, selectorToken } from '../select-keyspace.ts';
import type { AuthCalls } from './auth-calls.ts';
import { keyspaceOfToken } from './tokens.ts';

type Login = (
  request: AuthenticateRequest,
  call: UnaryEtcdCall,
) => Promise<AuthenticateResponseInit>;

/** The login selects the keyspace or fails, or else the client would write to `default`. */
export function selectingLogin(auth: AuthCalls): Login {
  return async (request, call) => {
    const { signal, deadline, select, rejectExposed } = call;
    if (request.name !== KEYSPACE_HEADER) {
      const keyspace = select?.(undefined) ?? call.keyspace;
      return await auth.authenticate(request, { ...call, signal, deadline, keyspace });
    }
    const [header = '', name = '', ...rest] = request.password.split(':');
    rejectExposed?.(header);
    // The error of an invalid name would repeat what may be a password.
    if (!isKeyspaceName(header)) throw etcdError('authFailed');
    const keyspace = select?.(header) ?? header;
    const selecting = { header: {}, token: selectorToken(keyspace) };
    // With `--auth`, a certificate may identify the client. Otherwise a missing user must fail
    // here, because etcd's Go client logs in again after each `user name is empty`.
    if (name === '' && call.checkToken !== undefined) return selecting;
    try {
      const login = { name, password: rest.join(':') };
      const response = await auth.authenticate(login, { ...call, signal, deadline, keyspace });
      if (keyspaceOfToken(response.token ?? '') === keyspace) return response;
    } catch (error) {
      // After this error, etcd's clients go on without a token.
      const { message } = etcdError('authNotEnabled');
      if (error instanceof EtcdError && error.message === message) return selecting;
      throw error;
    }
    throw etcdError('authFailed');
  };
}
