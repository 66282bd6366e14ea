import { testBusyClusters } from './busy-cluster.ts';

testBusyClusters(Array.from({ length: 20 }, (_, at) => at + 1));
