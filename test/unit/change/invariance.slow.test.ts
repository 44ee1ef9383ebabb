import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isChainError } from '../../../src/errors/chain-error.ts';
import {
  attestReview, bytesOf, configMapUpdate, context, deploymentCreate, deploymentDelete, deploymentUpdate, eviction, exec, jobCreate, podCreate, scaleUpdate,
  secret, secretUpdate, serviceCreate, type Loose,
  type Plain,
} from './reviews.ts'; // prettier-ignore

const digestOf = (built: unknown) => attestReview(bytesOf(built), context).attestation.digest;

/** All positions in a JSON value, each as a path to its parent. */
function places(value: Loose, at: (string | number)[] = []): (string | number)[][] {
  if (typeof value !== 'object' || value === null) return [];
  const keys = Array.isArray(value) ? value.map((_, i) => i) : Object.keys(value);
  return keys.flatMap((key) => [[...at, key], ...places(value[key], [...at, key])]);
}

const STRIPPED =
  /^metadata\.(resourceVersion|generation|managedFields|creationTimestamp|annotations\.kubectl\.kubernetes\.io\/last-applied-configuration)|^status(\.|$)/;
/** A change of these means another target or another type of request; other tests cover that. */
const IDENTITY = /^(apiVersion|kind|metadata|metadata\.(name|namespace|uid))$/;

function mutateAt(root: Loose, place: (string | number)[], how: number): void {
  const parent = place.slice(0, -1).reduce((value: Loose, key) => value[key], root);
  const key = place.at(-1)!;
  const value = parent[key];
  if (how === 0 && Array.isArray(parent)) parent.splice(key as number, 1);
  else if (how === 0) delete parent[key];
  else if (typeof value === 'number') parent[key] = value + 1;
  else if (typeof value === 'boolean') parent[key] = !value;
  else parent[key] = `${typeof value === 'string' ? value : ''}~`;
}

describe('the digest', () => {
  it('depends on every field of the new object except bookkeeping, in both bindings', () => {
    const before = digestOf(deploymentUpdate());
    const object = deploymentUpdate()['request'].object;
    const counted = places(object).filter(
      (place) => !STRIPPED.test(place.join('.')) && !IDENTITY.test(place.join('.')),
    );
    expect(counted.length).toBeGreaterThan(50);
    for (const place of counted) {
      for (const how of [0, 1]) {
        const built = deploymentUpdate((changed) => mutateAt(changed, place, how));
        const after = digestOf(built);
        expect(after.diff, `${place.join('.')} ${how}`).not.toBe(before.diff);
        expect(after.strict, `${place.join('.')} ${how}`).not.toBe(before.strict);
      }
    }
  });

  it('depends on every field of a created object and of exec options', () => {
    for (const base of [deploymentCreate, () => exec(['sh', '-c', 'id'])]) {
      const before = digestOf(base());
      for (const place of places(base()['request'].object)) {
        if (STRIPPED.test(place.join('.')) || IDENTITY.test(place.join('.')) || place.join('.') === 'metadata.uid')
          continue;
        const built = base();
        mutateAt(built['request'].object, place, 1);
        expect(digestOf(built).diff, place.join('.')).not.toBe(before.diff);
      }
    }
  });

  it('ignores any bookkeeping', async () => {
    const before = digestOf(deploymentUpdate((object) => void (object['spec'].replicas = 9)));
    await fc.assert(
      fc.property(
        fc.jsonValue({ maxDepth: 2 }),
        fc.jsonValue({ maxDepth: 2 }),
        fc.string(),
        (first, second, version) => {
          const built = deploymentUpdate((object) => void (object['spec'].replicas = 9));
          Object.assign(built['request'].object.metadata, {
            resourceVersion: version.slice(0, 60),
            generation: first,
            managedFields: second,
          });
          Object.assign(built['request'].oldObject.metadata, { creationTimestamp: second, managedFields: first });
          built['request'].object.status = first;
          built['request'].oldObject.status = second;
          built['request'].object.metadata.annotations['kubectl.kubernetes.io/last-applied-configuration'] = version;
          expect(digestOf(built)).toEqual(before);
        },
      ),
      { numRuns: 200 },
    );
  });

  it('does not depend on white space or on the order of keys in the review', () => {
    const reversed = (value: Loose): Loose => {
      if (Array.isArray(value)) return value.map(reversed);
      if (typeof value !== 'object' || value === null) return value;
      return Object.fromEntries(
        Object.keys(value)
          .toReversed()
          .map((key) => [key, reversed(value[key])]),
      );
    };
    const built = deploymentUpdate((object) => void (object['spec'].replicas = 9));
    const text = JSON.stringify(reversed(built), null, 2);
    const first = attestReview(bytesOf(built), context);
    const second = attestReview(bytesOf(text), context);
    expect(second).toEqual(first);
  });
});

describe('fuzzing', () => {
  const bases: Plain[] = [
    deploymentCreate(), deploymentUpdate((object) => void (object['spec'].replicas = 9)), deploymentDelete(), podCreate('x2b4c'), jobCreate('u'),
    serviceCreate('10.0.0.7', 30001), secretUpdate(secret({ k: 'dg==' }), secret({ k: 'dw==' })), exec(['id']), eviction({ dryRun: ['All'] }),
    scaleUpdate(4), configMapUpdate({ a: '1' }, { a: '2' }),
  ]; // prettier-ignore
  const VALUES = [
    null,
    true,
    0,
    -1,
    1e300,
    '',
    'x',
    'CREATE',
    'DELETE',
    [],
    {},
    [[]],
    [{ name: 'a' }, { name: 'a' }],
    { '': null },
    ['All'],
  ];

  /** A seeded generator, so that a failing run can be repeated exactly. For a longer run, set FUZZ_RUNS=1000000. */
  function generator(seed: number): () => number {
    let state = seed;
    return () => {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
      return state / 2 ** 32;
    };
  }

  function accepts(bytes: Uint8Array): boolean {
    try {
      attestReview(bytes, context);
      return true;
    } catch (error) {
      if (isChainError(error) && (error.code.startsWith('CHANGE_') || error.code.startsWith('CODEC_'))) return false;
      throw error;
    }
  }

  it('mutated reviews are attested or refused with a code, and nothing else happens', { timeout: 240_000 }, () => {
    const random = generator(20_261_124);
    const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)]!;
    const spots = bases.map((base) => places(base));
    const texts = bases.map((base) => bytesOf(base));
    let accepted = 0;
    const runs = Number(process.env['FUZZ_RUNS'] ?? 20_000);
    for (let run = 0; run < runs; run++) {
      const which = Math.floor(random() * bases.length);
      let bytes: Uint8Array;
      if (run % 4 === 0) {
        bytes = texts[which]!.slice(0, random() < 0.1 ? Math.floor(random() * texts[which]!.length) : undefined);
        for (let flips = 0; flips < 3; flips++) bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 256);
      } else {
        const place = pick(spots[which]!);
        const key = place.at(-1)!;
        const parent = place.slice(0, -1).reduce((value: Loose, step) => value[step], bases[which]!);
        const value = parent[key];
        if (random() < 0.2) delete parent[key];
        else parent[key] = pick(VALUES);
        bytes = bytesOf(bases[which]);
        parent[key] = value;
      }
      if (accepts(bytes)) accepted++;
    }
    // About half of the inputs must be accepted, so that both cases are tested.
    expect(accepted).toBeGreaterThan(runs / 5);
    expect(accepted).toBeLessThan((runs * 4) / 5);
  });
});
