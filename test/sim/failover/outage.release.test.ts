import { testOutages } from './outage.ts';

testOutages(Array.from({ length: 50 }, (_, at) => at + 1));
