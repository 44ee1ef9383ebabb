import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { ChainError } from '../../errors/chain-error.ts';
import { joinDigests, splitDigests } from './digests.ts';

/**
 * The stored form of a leaf. A typical leaf has 2.2 KiB, and three quarters of it are the base64 of a JSON statement. LMDB stores a value above
 * 2,038 bytes in whole pages. So the payload is decoded, and everything is deflated with a dictionary:
 *
 *     0x00 leaf bytes
 *     0x01 deflate with dictionary 1 of: payload offset u16, payload length u16, leaf bytes with the payload decoded; only read
 *     0x02 the same with dictionary 2, and split as digests.ts says, without the hash of the chain
 *
 * A packed form is taken only if it is smaller and gives back the identical bytes.
 */
const plain = 0;
const deflated = 1;
const SPLIT = 2;
const headBytes = 4;
/** Leaves have at most 65,535 bytes, and their decoded form is smaller. A larger value is damage and must not fill the memory. */
const leafBytesMax = 65_535 + headBytes;
const payloadMember = Buffer.from('"payload":"');
const quote = 0x22;
/**
 * Higher levels save only 1 %. Window and memory are just large enough for a leaf and the dictionary: with the defaults, the garbage collector
 * takes more time than deflate.
 */
const settings = { level: 3, windowBits: 13, memLevel: 5, chunkSize: 4096 };

/**
 * Dictionary 1: text that most leaves have in common, the most frequent last. Part of the format: a change of one byte makes stored
 * leaves unreadable, so a new dictionary needs a new first byte.
 */
const dictionary = Buffer.from(
  '"evidence""observation""proposal""claim""ballot","choice":"approve","reject","abstain","reason":"","sequence":1' +
    ',"results":[{"decision":,"persisted":true,"resourceVersion":"","uid":""}]' +
    'application/vnd.kubectl-chain..v1+json"WAITING""REFUSED""DONE""EXPIRED""DUPLICATE""INVALID","original":null,"proposal":null' +
    'configmaps""secrets""services""pods""statefulsets""daemonsets""jobs""cronjobs""batch""networking.k8s.io""rbac.authorization.k8s.io' +
    '"operation":"CREATE""operation":"DELETE""operation":"CONNECT""kube-system""default"system:serviceaccount:system:masters' +
    '"paths":["/metadata/annotations/metadata/labels/spec/template/spec/containers/0/image/spec/replicas/data/' +
    '{"fieldManager":"kubectl-client-side-apply","fieldValidation":"Strict"}' +
    '{"block":{"appVersion":1,"height":,"nextValidatorsHash":"","paramsHash":"","previous":"","stateRoot":"","timeMs":1,"validatorsHash":""},"v":1}' +
    '{"height":,"index":,"prev":{"namespace":null,"object":null},"result":{"binding":null,"code":"OK","decision":"ADMITTED",' +
    '"original":null,"proposal":null,"witnesses":[]},"tx":{"payload":"{"_type":"https://in-toto.io/Statement/v1",' +
    '"predicate":{"alg":"ed25519","attestation":{"admissionUid":"","attributes":{"cluster":"","generatedName":false,"group":"apps",' +
    '"groups":["system:authenticated"],"name":"","namespace":"","operation":"UPDATE","options":"","paths":["/spec/"],' +
    '"pathsTruncated":false,"resource":"deployments","resourceVersion":"","subresource":"","uid":"","user":"","version":"v1"},' +
    '"bodyHash":"","commitment":{"diff":"","strict":""},"digest":{"diff":"","strict":""},"keyId":""},"chain":"","kind":"mutation",' +
    '"node":"","notAfterMs":1,"v":1},"predicateType":"https://kubectl-chain.dev/mutation/v1","subject":[{"digest":{"sha256":""},' +
    '"name":""}]}","payloadType":"application/vnd.in-toto+json","signatures":[{"keyid":"","sig":""}]},"v":1}',
);

/** Dictionary 2: the same for today's leaves, with the markers of digests.ts. Part of the format too. */
export const SPLIT_DICTIONARY = Buffer.concat([
  dictionary,
  Buffer.from(
    '"kind":"spooled-record","entries":[{"attributes":{"owners":[{"kind":"ReplicaSet","receivedMs":1,"undecided":"' +
      '"secretType":"Opaque","trait":"status-report","subresource":"status","paths":["/status/conditions"' +
      '"groups":["system:nodes","system:masters","kubeadm:cluster-admins",' +
      '{"block":{"appVersion":9,"height":1,"nextValidatorsHash":"\xfb","paramsHash":"\xfb","previous":"\xfb","stateRoot":"\xfb",' +
      '"timeMs":18,"validatorsHash":"\xfe\x01"},"v":1}' +
      '{"height":1,"index":1,"prev":{"namespace":1,"object":1},"result":{"binding":null,"code":"OK","decision":"ADMITTED",' +
      '"original":null,"proposal":null,"witnesses":[]},"tx":{"payload":"{"_type":"https://in-toto.io/Statement/v1",' +
      '"predicate":{"alg":"ed25519","attestation":{"admissionUid":"\xfc","attributes":{"cluster":"main","credential":"token",' +
      '"generatedName":false,"group":"","groups":["system:serviceaccounts","system:serviceaccounts:kube-system","system:authenticated"],' +
      '"name":"","namespace":"","operation":"UPDATE","options":"","paths":["/data/","/metadata/annotations/"],"pathsTruncated":false,' +
      '"resource":"configmaps","resourceVersion":"","subresource":"","uid":"\xfc","user":"system:serviceaccount:-controller","version":"v1"},' +
      '"bodyHash":"\xfb","commitment":{"base":"\xfb","delta":"\xfb","diff":"\xfb","result":"\xfb","strict":"\xfb","undo":"\xfb"},' +
      '"digest":{"diff":"\xfb","result":"\xfb","strict":"\xfb"},"keyId":"\xfb"},"chain":"\xfe\x00","height":1,"kind":"mutation","node":"",' +
      '"notAfterMs":18,"v":1},"predicateType":"https://kubectl-chain.dev/mutation/v1","subject":[{"digest":{"sha256":"\xfe\x0a"},' +
      '"name":"main//configmaps/"}]}","payloadType":"application/vnd.in-toto+json","signatures":[{"keyid":"\xfb","sig":"\xfd"}]},"v":1}',
    'latin1',
  ),
]);
/** Level 3 stops at the first match, and would miss the long ones. */
const SPLIT_SETTINGS = { ...settings, level: 6, dictionary: SPLIT_DICTIONARY };

export function encodeLeaf(leaf: Uint8Array, chain: string): Uint8Array {
  const bytes = Buffer.from(leaf.buffer, leaf.byteOffset, leaf.length);
  const packed = unpackPayload(bytes);
  if (packed.length <= leafBytesMax) {
    const small = splitDigests(packed, (text) => deflateRawSync(text, SPLIT_SETTINGS), [chain]);
    if (small.length < bytes.length) return Buffer.concat([Buffer.of(SPLIT), small]);
  }
  return plainLeaf(leaf);
}

export const plainLeaf = (leaf: Uint8Array): Uint8Array => Buffer.concat([Buffer.of(plain), leaf]);

/** Throws STORE_DAMAGED. */
export function decodeLeaf(index: number, record: Uint8Array, chain: string): Uint8Array {
  if (record[0] === plain) return record.subarray(1);
  try {
    const packed = inflated(record, chain);
    const offset = packed.readUInt16BE(0);
    const end = offset + packed.readUInt16BE(2);
    const body = packed.subarray(headBytes);
    if (end > body.length) throw new Error('the payload ends beyond the leaf');
    const payload = Buffer.from(body.toString('base64', offset, end), 'latin1');
    const leaf = Buffer.concat([body.subarray(0, offset), payload, body.subarray(end)]);
    return new Uint8Array(leaf.buffer, leaf.byteOffset, leaf.length);
  } catch (error) {
    throw new ChainError(
      'STORE_DAMAGED',
      { where: `leaf ${index}`, detail: (error as Error).message },
      { cause: error },
    );
  }
}

function inflated(record: Uint8Array, chain: string): Buffer {
  // Escapes can double the text.
  const limits = { maxOutputLength: 2 * leafBytesMax, chunkSize: settings.chunkSize };
  if (record[0] === deflated)
    return inflateRawSync(record.subarray(1), { ...limits, dictionary, maxOutputLength: leafBytesMax });
  if (record[0] !== SPLIT) throw new Error(`unknown form ${record[0]}`);
  const inflate = (text: Buffer): Buffer => inflateRawSync(text, { ...limits, dictionary: SPLIT_DICTIONARY });
  return joinDigests(record.subarray(1), inflate, [chain]);
}

/** Head and leaf with the payload decoded. The payload is empty if there is none, or if encoding it again would give other bytes. */
function unpackPayload(leaf: Buffer): Buffer {
  const offset = leaf.indexOf(payloadMember) + payloadMember.length;
  const end = leaf.indexOf(quote, offset);
  if (offset >= payloadMember.length && end >= 0) {
    const text = leaf.toString('latin1', offset, end);
    const payload = Buffer.from(text, 'base64');
    if (payload.length <= 0xffff && offset <= 0xffff && payload.toString('base64') === text) {
      return Buffer.concat([headOf(offset, payload.length), leaf.subarray(0, offset), payload, leaf.subarray(end)]);
    }
  }
  return Buffer.concat([headOf(0, 0), leaf]);
}

function headOf(offset: number, length: number): Buffer {
  const head = Buffer.alloc(headBytes);
  head.writeUInt16BE(offset, 0);
  head.writeUInt16BE(length, 2);
  return head;
}
