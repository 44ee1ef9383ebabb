import { describe, expect, it, test } from 'vitest';
import { clusterKeyId, deriveClusterKeys, verifyBody, type AttestedChange } from '../../../src/change/index.ts';
import { renderDiff } from '../../../src/review/terminal/diff.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { changeDigests } from '../../../src/codec/change-digest.ts';
import { canonicalJson, fromHex, toHex } from '../../../src/codec/index.ts';
import { commitmentOf } from '../../../src/change/canonical/canonical-change.ts';
import { openBody } from '../../../src/change/body.ts';
import {
  attestReview, bytesOf, CLUSTER_KEY, configMapUpdate, context, deploymentCreate, deploymentDelete, deploymentUpdate, exec, hmacSha256, jobCreate, podCreate, review,
  scaleUpdate, secret, secretUpdate, serviceCreate, sha256, type Loose,
  type Plain,
} from './reviews.ts'; // prettier-ignore

const attestOf = (built: unknown): AttestedChange => attestReview(bytesOf(built), context);
const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const setImage = (object: Plain): void => void (object['spec'].template.spec.containers[0].image = 'nginx:1.26');

function refusalOf(bytes: Uint8Array, attested: AttestedChange['attestation']): string {
  try {
    verifyBody(bytes, attested, sha256);
    return 'accepted';
  } catch (error) {
    if (!isChainError(error)) throw error;
    return `${error.code}: ${error.message}`;
  }
}

/** A body and attestation in which a dishonest node changed one part, and recomputed everything else. */
function forged(
  change: AttestedChange,
  edit: (body: Loose) => void,
): { bytes: Uint8Array; attestation: AttestedChange['attestation'] } {
  const body = JSON.parse(textOf(change.body));
  edit(body);
  const bytes = bytesOf(body);
  return { bytes, attestation: { ...change.attestation, bodyHash: toHex(sha256(bytes)) as never } };
}

const all: Record<string, Plain> = {
  create: deploymentCreate(),
  update: deploymentUpdate(setImage),
  delete: deploymentDelete(),
  pod: podCreate('x2b4c', (pod) => Object.assign(pod['metadata'], { generateName: 'run-', name: 'run-x2b4c' })),
  job: jobCreate('uid-1'),
  service: serviceCreate('10.0.0.7', 30_001),
  scale: scaleUpdate(5),
  exec: exec(['id']),
  secret: secretUpdate(secret({ k: 'eA==' }), secret({ k: 'eQ==' })),
};

describe('a body', () => {
  it.each(Object.keys(all))('of %s can be verified with the signed data alone', (name) => {
    const { body, attestation } = attestOf(all[name]);
    expect(verifyBody(body, attestation, sha256).whole.operation).toBe(attestation.attributes.operation);
  });

  it('shows a status that no binding covers; in version 1, strict binding covered it', () => {
    const custom = deploymentUpdate(setImage, { group: 'example.com' });
    for (const side of ['object', 'oldObject']) custom['request'][side].apiVersion = 'example.com/v1';
    const { body, attestation } = attestOf(custom);
    expect(verifyBody(body, attestation, sha256).whole.new?.['status']).toBeDefined();
    const earlier = JSON.parse(textOf(body));
    earlier.v = 1;
    const strict = commitmentOf(fromHex(earlier.salts.strict), canonicalJson(earlier.change), sha256);
    const commitment = { ...attestation.commitment, strict };
    const bytes = canonicalJson(earlier);
    const attested = {
      ...attestation,
      commitment,
      digest: changeDigests(sha256, attestation.attributes, commitment),
      bodyHash: toHex(sha256(bytes)) as never,
    };
    expect(refusalOf(bytes, attested)).toBe('accepted');
    expect(refusalOf(bytes, { ...attested, commitment: attestation.commitment })).toContain('strict commitment');
  });

  it('is byte-equal on every node that received the change', () => {
    const other = deploymentUpdate(setImage);
    other['request'].uid = 'asked-by-another-hook';
    expect(attestOf(other).body).toEqual(attestOf(deploymentUpdate(setImage)).body);
    const { admissionUid: first, ...rest } = attestOf(other).attestation;
    const { admissionUid: second, ...same } = attestOf(deploymentUpdate(setImage)).attestation;
    expect(rest).toEqual(same);
    expect(first).not.toBe(second);
  });

  it('contains nothing about the requester', () => {
    expect(textOf(attestOf(deploymentUpdate(setImage)).body)).not.toContain('alice');
  });

  it('with any changed byte is refused', () => {
    const { body, attestation } = attestOf(all['update']);
    for (let i = 0; i < body.length; i += 13) {
      const changed = body.slice();
      changed[i] = (changed[i] ?? 0) ^ 1;
      expect(refusalOf(changed, attestation)).toContain('CHANGE_BODY_MISMATCH');
    }
  });

  it.each<[string, (body: Loose) => void]>([
    ['version or algorithm is not known', (body) => void (body.v = 99)],
    ['version of the change is not known', (body) => void (body.change.v = 99)],
    ['version of the change is not known', (body) => void (body.change.v = '1')],
    ['salts is not an object', (body) => void (body.salts = null)],
    ['change is not an object', (body) => void (body.change = null)],
    ['change is not an object', (body) => void (body.change = [])],
    ['change has other fields', (body) => void (body.change.more = 1)],
    ['salts has other fields', (body) => void (body.salts = { diff: body.salts.diff, other: body.salts.strict })],
    ['operation is not known', (body) => void (body.change.operation = 'PATCH')],
    ['options are not text', (body) => void (body.change.options = {})],
    ['old or new is not an object', (body) => void (body.change.old = [])],
    ['old or new is not an object', (body) => void (body.change.new = 'text')],
    ['old or new does not fit', (body) => void (body.change.new = null)],
    ['unknown is not an object', (body) => void (body.change.unknown = [])],
    ['a salt is not 32 bytes', (body) => void (body.salts.strict = '00')],
  ])('with a malformed part is refused, and the message says: %s', (problem, edit) => {
    const { body, attestation } = attestOf(all['update']);
    const json = JSON.parse(textOf(body));
    edit(json);
    const bytes = canonicalJson(json);
    const refusal = refusalOf(bytes, { ...attestation, bodyHash: toHex(sha256(bytes)) as never });
    expect(refusal).toMatch(new RegExp(`^CHANGE_BODY_FORMAT: .*${problem}`));
  });

  const lies: readonly [string, Plain, string, (body: Loose) => void][] = [
    ['another new value', all['update']!, 'diff commitment', (body) => void (body.change.new.spec.template.spec.containers[0].image = 'evil')],
    ['another value outside the diff', all['update']!, 'strict commitment', (body) => { body.change.new.spec.replicas = 9; body.change.old.spec.replicas = 9; }],
    ['another old object of a DELETE', all['delete']!, 'strict commitment', (body) => void (body.change.old.spec.replicas = 9)],
    ['other options', all['delete']!, 'diff commitment', (body) => void (body.change.options = '{}')],
    ['another salt', all['update']!, 'diff commitment', (body) => void (body.salts.diff = '0'.repeat(64))],
    ['an unknown version', all['update']!, 'CHANGE_BODY_FORMAT', (body) => void (body.v = 2)],
    ['an unknown algorithm', all['update']!, 'CHANGE_BODY_FORMAT', (body) => void (body.alg = 'sha3')],
    ['an unknown field', all['update']!, 'CHANGE_BODY_FORMAT', (body) => void (body.comment = 'x')],
    ['no old object', all['update']!, 'CHANGE_BODY_FORMAT', (body) => void (body.change.old = null)],
    ['a salt that is no hexadecimal', all['update']!, 'CHANGE_BODY_FORMAT', (body) => void (body.salts.diff = 'z'.repeat(64))],
  ]; // prettier-ignore
  it.each(lies)('with %s is refused', (_name, built, expected, edit) => {
    const { bytes, attestation } = forged(attestOf(built), (body) => {
      edit(body);
      // Restores the canonical order of the keys, like a clever attacker.
      for (const key of Object.keys(body).sort()) {
        const value = body[key];
        delete body[key];
        body[key] = value;
      }
    });
    expect(refusalOf(bytes, attestation)).toContain(expected);
  });

  it('that does not match the signed attributes is refused: paths, options, name, namespace, uid, version', () => {
    const { body, attestation } = attestOf(all['update']);
    const withAttributes = (changed: Plain) => {
      const attributes = { ...attestation.attributes, ...changed } as never;
      return { ...attestation, attributes, digest: changeDigests(sha256, attributes, attestation.commitment) };
    };
    for (const [part, changed] of [
      ['changed paths', { paths: [] }],
      ['changed paths', { pathsTruncated: true }],
      ['options', { options: '{}' }],
      ['operation', { operation: 'CREATE' }],
      ['name', { name: 'other' }],
      ['namespace', { namespace: 'dev' }],
      ['uid', { uid: 'other' }],
      ['apiVersion', { version: 'v2' }],
    ] as const) {
      expect(refusalOf(body, withAttributes(changed))).toContain(`: ${part} differs`);
    }
    const otherDigest = { ...attestation, digest: { ...attestation.digest, diff: '0'.repeat(64) as never } };
    expect(refusalOf(body, otherDigest)).toContain(': digest differs');
  });

  it('that is not canonical JSON is refused, even if its hash was signed', () => {
    const { body, attestation } = attestOf(all['update']);
    const spaced = bytesOf(` ${textOf(body)}`);
    expect(refusalOf(spaced, { ...attestation, bodyHash: toHex(sha256(spaced)) as never })).toContain('canonical');
    const cut = body.slice(0, -1);
    expect(refusalOf(cut, { ...attestation, bodyHash: toHex(sha256(cut)) as never })).toContain('CHANGE_BODY_FORMAT');
  });
});

describe('secrets stay out of body and attestation (P5)', () => {
  const CANARY = 'CANARY-s3cr3t';
  const seen = (built: Plain): string => {
    const change = attestOf(built);
    return textOf(change.body) + JSON.stringify(change.attestation);
  };
  const cases: Record<string, Plain> = {
    'data of a Secret': secretUpdate(secret({ k: base64(CANARY) }), secret({ k: base64(`${CANARY}2`) })),
    'stringData of a Secret': secretUpdate(secret({}), { ...secret({}), stringData: { k: CANARY } }),
    'a field of a Secret that nobody knows': secretUpdate(secret({}), { ...secret({}), extra: { deep: { k: CANARY } }, flat: CANARY }),
    'data that is no map': secretUpdate(secret({}), { ...secret({}), data: [CANARY] }),
    'last-applied-configuration': secretUpdate(secret({}), secret({}, { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ data: { k: CANARY } }) })),
    "another tool's copy of the object": secretUpdate(secret({}), secret({}, { 'kapp.k14s.io/original': JSON.stringify({ data: { k: CANARY } }) })),
    'a packed copy of the object': secretUpdate(secret({}), secret({}, { 'objectset.rio.cattle.io/applied': base64(CANARY.repeat(9)) })),
    'an annotation that repeats a value': secretUpdate(secret({ k: base64(CANARY) }), secret({ k: base64(CANARY) }, { note: `it is ${CANARY}!` })),
    'an annotation that repeats the old value': secretUpdate(secret({ k: base64(CANARY) }), secret({ k: 'eA==' }, { note: `was ${CANARY}` })),
    'the command of an exec': exec(['sh', '-c', `echo ${CANARY}`]),
    'an issued token': review('CREATE', { resource: 'serviceaccounts', kind: 'TokenRequest', sub: 'token', name: 'ci' }, {
      object: { kind: 'TokenRequest', apiVersion: 'authentication.k8s.io/v1', metadata: { name: 'ci' }, spec: { audiences: ['x'] }, status: { token: CANARY } },
    }),
    'a token that is asked about': review('CREATE', { group: 'authentication.k8s.io', resource: 'tokenreviews', kind: 'TokenReview', namespace: '' }, {
      object: { kind: 'TokenReview', apiVersion: 'authentication.k8s.io/v1', metadata: {}, spec: { token: CANARY } },
    }),
    'a bootstrap token': review('CREATE', { resource: 'secrets', kind: 'Secret', namespace: 'kube-system', name: 'bootstrap-token-abcdef' }, {
      object: { kind: 'Secret', apiVersion: 'v1', metadata: { name: 'bootstrap-token-abcdef', namespace: 'kube-system' }, type: 'bootstrap.kubernetes.io/token', data: { 'token-secret': base64(CANARY) } },
    }),
  }; // prettier-ignore
  it.each(Object.keys(cases))('%s', (name) => {
    const text = seen(cases[name]!);
    for (const form of [CANARY, base64(CANARY), base64(CANARY).slice(0, -4)]) expect(text).not.toContain(form);
  });

  it('annotations are hidden without a search if the search would take too long', () => {
    const values = Object.fromEntries(Array.from({ length: 20_000 }, (_, i) => [`k${i}`, base64(`value${i}`)]));
    const crowd = Object.fromEntries(Array.from({ length: 51 }, (_, i) => [`a${i}`, 'harmless']));
    const annotationsOf = (built: Plain): Loose =>
      JSON.parse(textOf(attestOf(built).body)).change.new.metadata.annotations;
    expect(annotationsOf(secretUpdate(secret({}), secret({ k: base64('value') }, { a: 'harmless' })))).toEqual({
      a: 'harmless',
    });
    expect(annotationsOf(secretUpdate(secret({}), secret(values, { a: 'harmless '.repeat(10) }))).a).toMatch(
      /^hmac-sha256:/,
    );
    expect(annotationsOf(secretUpdate(secret({}), secret({ k: base64('value') }, crowd))).a0).toMatch(/^hmac-sha256:/);
  });

  it('the error for a refused review does not quote it', () => {
    const built = JSON.stringify(secretUpdate(secret({ k: CANARY }), secret({ k: CANARY })));
    for (const broken of [
      built.slice(0, -5),
      built.replace('"Opaque"', '}'),
      built.replace('"UPDATE"', `"${CANARY}"`),
    ]) {
      expect(() => attestReview(bytesOf(broken), context)).toThrow(expect.not.stringContaining(CANARY) as never);
    }
  });

  it('a changed value still changes the digest, and its key shows as a path', () => {
    const update = (value: string) =>
      attestOf(secretUpdate(secret({ k: base64('old') }), secret({ k: base64(value) })));
    expect(update('a').attestation.digest).not.toEqual(update('b').attestation.digest);
    expect(update('a').attestation.attributes.paths).toEqual(['/data/k']);
    expect(attestOf(secretUpdate(secret({ k: 'eA==' }), secret({ k: 'eA==' }))).empty).toBe(true);
  });

  it('equal values of two Secrets, or under two cluster keys, do not show as equal', () => {
    const redactedOf = (built: Plain, keys = context.keys) =>
      JSON.parse(textOf(attestReview(bytesOf(built), { ...context, keys }).body)).change.new.data.k as string;
    const first = secretUpdate(secret({}), secret({ k: 'eA==' }));
    const second = secretUpdate(secret({}), secret({ k: 'eA==' }));
    for (const side of ['object', 'oldObject']) second['request'][side].metadata.name = 'db2';
    second['request'].name = 'db2';
    expect(redactedOf(first)).toMatch(/^hmac-sha256:[0-9a-f]{64}$/);
    expect(redactedOf(first)).not.toBe(redactedOf(second));
    const otherKeys = deriveClusterKeys(new Uint8Array(32).fill(8), sha256, hmacSha256);
    expect(redactedOf(first)).not.toBe(redactedOf(first, otherKeys));
  });

  it('a commitment cannot be guessed without the cluster key', () => {
    const other = { ...context, keys: deriveClusterKeys(new Uint8Array(32).fill(8), sha256, hmacSha256) };
    expect(attestReview(bytesOf(all['update']), other).attestation.commitment).not.toEqual(
      attestOf(all['update']).attestation.commitment,
    );
  });
});

describe('the cluster key', () => {
  it('gives a public id and sub-keys, all different from each other and from the key', () => {
    const keys = deriveClusterKeys(CLUSTER_KEY, sha256, hmacSha256);
    expect(keys.keyId).toBe(clusterKeyId(CLUSTER_KEY, sha256));
    expect(new Set([toHex(CLUSTER_KEY), toHex(keys.salt), toHex(keys.redaction), keys.keyId]).size).toBe(4);
  });

  it('of another length is refused', () => {
    expect(() => deriveClusterKeys(new Uint8Array(16), sha256, hmacSha256)).toThrow('16 bytes, not 32');
  });
});

describe('voters see', () => {
  const rendered = (built: Plain): readonly string[] => {
    const { body, attestation } = attestOf(built);
    return renderDiff(verifyBody(body, attestation, sha256));
  };

  it('for an UPDATE the changed paths with old and new values', () => {
    expect(rendered(all['update']!)).toEqual([
      '@@ /spec/template/spec/containers/[name=web]/image',
      '- "nginx:1.25"',
      '+ "nginx:1.26"',
    ]);
  });

  it('for a new order and an insertion the positions', () => {
    const lines = rendered(
      deploymentUpdate((object) => {
        object['spec'].template.spec.initContainers.reverse();
        object['spec'].template.spec.containers.unshift({ name: 'new', image: 'x' });
      }),
    );
    expect(lines).toEqual([
      '@@ /spec/template/spec/containers: [name=new] goes before [name=web]',
      '@@ /spec/template/spec/containers/[name=new]',
      '+ image: x',
      '+ name: new',
      '@@ /spec/template/spec/initContainers (order)',
      '- [name=first] [name=second]',
      '+ [name=second] [name=first]',
    ]);
  });

  it('for a CREATE the whole object, for a DELETE the options and the deleted object', () => {
    const lines = rendered(all['service']!);
    expect(lines.every((line) => line.startsWith('+ '))).toBe(true);
    expect(lines).toContain('+   clusterIP: "{server-made}"');
    expect(lines).toContain('+   - nodePort: "{server-made}"');
    const gone = rendered(all['delete']!);
    expect(gone[0]).toBe('@@ options {"propagationPolicy":"Background"}');
    expect(gone.slice(1).every((line) => line.startsWith('- '))).toBe(true);
  });

  it('for a long text the changed lines with some context', () => {
    const text = (line: string) => ({ f: ['a', 'b', 'c', line, 'd', 'e', 'f'].join('\n') });
    expect(rendered(configMapUpdate(text('x'), text('y')))).toEqual([
      '@@ /data/f',
      '  b',
      '  c',
      '- x',
      '+ y',
      '  d',
      '  e',
    ]);
  });

  it('no value that overwrites another line: control and direction characters are escaped', () => {
    const evil = 'safe\u001b[1A\u202e\u200b\r';
    for (const line of rendered(configMapUpdate({ [evil]: 'a', b: '1\n2' }, { [evil]: `b${evil}`, b: `1\n${evil}` }))) {
      // oxlint-disable-next-line no-control-regex
      expect(line).not.toMatch(/[\u0000-\u001f\u007f-\u009f\u200b-\u200f\u2028-\u202e]/);
    }
  });

  it.each(['\u00a0', '\u3000', '\u3164', '\u115f', '\u180e', '\u034f'])('invisible characters: %j', (unseen) => {
    const [, old, changed] = rendered(configMapUpdate({ a: 'x y' }, { a: `x${unseen}y` }));
    expect([old, changed]).toEqual(['- "x y"', `+ "x\\u{${unseen.codePointAt(0)?.toString(16)}}y"`]);
  });

  it('quotes around texts that YAML would read as something else', () => {
    expect(rendered(configMapUpdate({ a: 'x' }, { a: 'true' }))).toEqual(['@@ /data/a', '- x', '+ "true"']);
  });

  it('for a Secret the complete redacted values, which no clear value can imitate', () => {
    const lines = rendered(all['secret']!);
    expect(lines[1]).toMatch(/^- hmac-sha256:[0-9a-f]{64}$/);
    expect(lines[2]).toMatch(/^\+ hmac-sha256:[0-9a-f]{64}$/);
  });
});

test('a body that is known only by its hash is opened only with that hash', () => {
  const { body, attestation } = attestReview(bytesOf(deploymentDelete()));
  expect(openBody(body, attestation.bodyHash, sha256).whole.operation).toBe('DELETE');
  expect(() => openBody(body, attestation.keyId, sha256)).toThrow('hash');
});
