// Counts the bytes that clients exchange with a keyspace, on the node that they call. A request
// counts with the next response, because only then may the node know that its keyspace exists.

export interface TrafficMeter {
  addTraffic(keyspace: string, receivedBytes: number, sentBytes: number): void;
}

/** For a call that has several requests or responses, or sends its response in pieces. */
export class CallTraffic {
  readonly #meter: TrafficMeter;
  readonly #keyspace: string;
  #unansweredBytes: number;

  constructor(meter: TrafficMeter, keyspace: string, receivedBytes = 0) {
    this.#meter = meter;
    this.#keyspace = keyspace;
    this.#unansweredBytes = receivedBytes;
  }

  received(bytes: number): void {
    this.#unansweredBytes += bytes;
  }

  sent(bytes: number): void {
    this.#meter.addTraffic(this.#keyspace, this.#unansweredBytes, bytes);
    this.#unansweredBytes = 0;
  }
}
