// Encodes and checks the payload of a SETTINGS frame (RFC 9113, 6.5).

import { SETTING_BYTES } from './frame-reader.ts';
import { ConnectionError, ERROR, PAYLOAD_BYTES_MAX, SETTING, UINT31_MAX } from './protocol.ts';

export type Settings = Partial<Record<keyof typeof SETTING, number>>;

const FRAME_SIZE_MAX = 2 ** 24 - 1;
// The keys of the table are its names.
const NAMES = Object.keys(SETTING) as readonly (keyof typeof SETTING)[];

export function encodeSettings(settings: Settings): Buffer {
  const names = NAMES.filter((name) => settings[name] !== undefined);
  const payload = Buffer.alloc(names.length * SETTING_BYTES);
  for (const [index, name] of names.entries()) {
    payload.writeUInt16BE(SETTING[name], index * SETTING_BYTES);
    payload.writeUInt32BE(settings[name] ?? 0, index * SETTING_BYTES + 2);
  }
  return payload;
}

/** The last value of each known setting. Throws a ConnectionError. */
export function readSettings(payload: Buffer): Settings {
  const settings: Settings = {};
  for (let at = 0; at < payload.length; at += SETTING_BYTES) {
    const [id, value] = [payload.readUInt16BE(at), payload.readUInt32BE(at + 2)];
    const name = NAMES.find((one) => SETTING[one] === id);
    if (name === undefined) continue;
    if (name === 'initialWindowSize' && value > UINT31_MAX) throw windowTooLarge();
    const isInvalid =
      (name === 'enablePush' && value > 1) ||
      (name === 'maxFrameSize' && (value < PAYLOAD_BYTES_MAX || value > FRAME_SIZE_MAX));
    if (isInvalid) throw new ConnectionError(ERROR.protocol, `Invalid setting ${name}: ${value}`);
    settings[name] = value;
  }
  return settings;
}

export function windowTooLarge(): ConnectionError {
  return new ConnectionError(ERROR.flowControl, 'A window exceeds 2^31-1 bytes');
}
