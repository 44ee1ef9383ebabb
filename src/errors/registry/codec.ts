import { entry } from '../define.ts';

export const codecErrors = {
  CODEC_TOO_LARGE: entry<{ what: string; bytes: number; bytesMax: number }>(
    413,
    (p) => `${p.what} has ${p.bytes} bytes; the limit is ${p.bytesMax} bytes`,
    'Send less data, or split it.',
  ),
  CODEC_UTF8: entry<Record<string, never>>(
    400,
    () => 'the text is not valid UTF-8',
    'Send UTF-8 without overlong forms, surrogates or truncated characters.',
  ),
  CODEC_SURROGATE: entry<{ offset: number }>(
    400,
    (p) => `a string contains an unpaired surrogate at offset ${p.offset}`,
    'Send complete Unicode characters; an unpaired surrogate cannot be encoded in UTF-8.',
  ),
  CODEC_JSON_SYNTAX: entry<{ offset: number; expected: string }>(
    400,
    (p) => `invalid JSON at byte ${p.offset}: expected ${p.expected}`,
    'Send one JSON value in UTF-8, without a byte order mark and without trailing data.',
  ),
  CODEC_JSON_DEPTH: entry<{ offset: number; depthMax: number }>(
    400,
    (p) => `JSON is nested deeper than ${p.depthMax} levels at byte ${p.offset}`,
    'Reduce the nesting.',
  ),
  CODEC_JSON_NODES: entry<{ offset: number; nodesMax: number }>(
    413,
    (p) => `JSON contains more than ${p.nodesMax} values, at byte ${p.offset}`,
    'Send a smaller value, or split it.',
  ),
  CODEC_JSON_DUPLICATE_KEY: entry<{ offset: number; key: string }>(
    400,
    (p) => `duplicate key ${JSON.stringify(p.key)} in a JSON object, at byte ${p.offset}`,
    'Remove one of the duplicate keys.',
  ),
  CODEC_JSON_NUMBER: entry<{ offset: number; charsMax: number; exponentMax: number }>(
    400,
    (p) =>
      `the JSON number at byte ${p.offset} has more than ${p.charsMax} characters or an exponent beyond ${p.exponentMax}`,
    'Write the number as a string.',
  ),
  CODEC_CANONICAL: entry<{ reason: string }>(
    500,
    (p) => `the value has no canonical JSON form: ${p.reason}`,
    'This is a bug in the code that created the value: report it.',
  ),
  CODEC_BASE64: entry<{ offset: number; reason: string }>(
    400,
    (p) => `invalid base64 at character ${p.offset}: ${p.reason}`,
    'Use the standard alphabet with padding, zero padding bits and no line breaks (RFC 4648 section 4).',
  ),
  CODEC_HEX: entry<{ offset: number; reason: string }>(
    400,
    (p) => `invalid hexadecimal text at character ${p.offset}: ${p.reason}`,
    'Write each byte as two of the digits 0-9a-f.',
  ),
  CODEC_ENVELOPE: entry<{ reason: string }>(
    400,
    (p) => `invalid DSSE envelope: ${p.reason}`,
    'Send {"payload":...,"payloadType":...,"signatures":[{"keyid":...,"sig":...}]} on one line, without other fields or white space.',
  ),
  CODEC_BINARY_SHORT: entry<{ offset: number; wanted: number; left: number }>(
    400,
    (p) =>
      `an encoded message or record ends too early: ${p.wanted} bytes are expected at offset ${p.offset}, but only ${p.left} remain`,
    'The data is truncated or uses a different format version. Fetch it again.',
  ),
  CODEC_BINARY_TRAILING: entry<{ offset: number; left: number }>(
    400,
    (p) => `an encoded message or record has ${p.left} extra bytes at offset ${p.offset}`,
    'The data is corrupt or uses a different format version. Fetch it again.',
  ),
  CODEC_BINARY_RANGE: entry<{ field: string; value: number; max: number }>(
    400,
    (p) => `${p.field} is ${p.value}; it must be an integer from 0 to ${p.max}`,
    'The data is corrupt or uses a different format version. Fetch it again.',
  ),
  CODEC_SCHEMA: entry<{ what: string; path: string; problem: string }>(
    400,
    (p) => `${p.what} is invalid${p.path === '' ? '' : ` at ${p.path}`}: ${p.problem}`,
    'Correct this field. Unknown fields are errors.',
  ),
} as const;
