import type { Json } from '../types/json.ts';
import { isChainError } from '../errors/chain-error.ts';
import { canonicalText } from './json-canonical.ts';

/**
 * Fast paths for bytes that should be RFC 8785: parse with JSON.parse, and accept the result only if writing it gives exactly the same text. Then no
 * key was there twice, no number or string had another spelling, and there was no white space. For all other input the result is undefined, and the
 * caller uses parseJson.
 *
 * Unlike with parseJson, the objects have a prototype. Use this for schemas, which name every field, and not for content with free keys.
 */
export function quickCanonical(text: string, depthMax: number): Json | undefined {
  const json = quickJson(text);
  if (json === undefined) return undefined;
  try {
    return canonicalText(json, depthMax) === text ? json : undefined;
  } catch (error) {
    if (!isChainError(error, 'CODEC_CANONICAL')) throw error;
    return undefined;
  }
}

function quickJson(text: string): Json | undefined {
  try {
    return JSON.parse(text) as Json;
  } catch {
    return undefined;
  }
}
