// grpc-go's interoperability tests against the gRPC server alone: the cases that need neither
// credentials nor a load balancer.

import { after, test } from 'node:test';
import { startGrpcListener } from '../../src/lib/grpc-server/testing/grpc-listener.ts';
import { findProgram, runProgram } from '../harness/programs.ts';
import { addTestService } from './test-service.ts';

const CASES = [
  'empty_unary',
  'large_unary',
  'client_streaming',
  'server_streaming',
  'ping_pong',
  'empty_stream',
  'timeout_on_sleeping_server',
  'cancel_after_begin',
  'cancel_after_first_response',
  'status_code_and_message',
  'special_status_message',
  'custom_metadata',
  'unimplemented_method',
  'unimplemented_service',
];

const client = findProgram('grpc-interop');
const { server, port, close } = await startGrpcListener();
after(close);
addTestService(server);

for (const name of CASES) {
  test(name, { skip: client.skip }, async () => {
    await runProgram(client, [`127.0.0.1:${port}`, name]);
  });
}
