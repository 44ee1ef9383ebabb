/**
 * A server-side apply owns each field that the file mentions, even an empty one. The gate then takes the address or
 * port that the API server allocates for the author's choice, and since it differs each time, no approval matches.
 */
import { at, jsonEqual, listAt } from '../../../../src/change/json.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { PredictedRequest } from './canonical.ts';

const isEmpty = (value: Json | undefined): boolean => [null, '', 0, []].some((empty) => jsonEqual(value, empty));
const isAllocated = (value: Json | undefined): boolean =>
  typeof value === 'number' || (typeof value === 'string' && /^[\d.:a-f]+$/.test(value));

/** `attested` is the new object as the gate would bind it, with a placeholder for what it knows to be allocated. Throws CLI_OBJECT. */
export function checkEmptyAllocations(
  { resource, name, old, manifest }: PredictedRequest,
  attested: JsonObject | null,
): void {
  if (resource.group !== '' || resource.resource !== 'services' || manifest === undefined) return;
  const isNew = (field: string): boolean =>
    isAllocated(at(attested, 'spec', field)) && at(attested, 'spec', field) !== at(old, 'spec', field);
  const isLeftEmpty = (field: string): boolean => isEmpty(at(manifest.object, 'spec', field));
  const portsOf = (service: JsonObject | null) => listAt(service, 'spec', 'ports');
  const known = [...portsOf(old), ...portsOf(manifest.object)].map((port) => at(port, 'nodePort'));
  const isDrawn = (port: Json): boolean => isAllocated(at(port, 'nodePort')) && !known.includes(at(port, 'nodePort'));
  const hasEmptyPort = portsOf(manifest.object).some((port) => isEmpty(at(port, 'nodePort')));
  const fields = [
    ...(isNew('clusterIP') ? ['clusterIP', 'clusterIPs'].filter(isLeftEmpty) : []),
    ...['healthCheckNodePort'].filter((field) => isNew(field) && isLeftEmpty(field)),
    ...(hasEmptyPort && portsOf(attested).some(isDrawn) ? ['nodePort'] : []),
  ];
  if (fields.length === 0) return;
  throw new ChainError('CLI_OBJECT', {
    object: `services/${name}`,
    reason: `with a server-side apply, no approval can match the value that the API server allocates for an empty ${allOf(fields)}. Leave the field out, give it a value, or apply with --server-side=false, which Helm 4 accepts too`,
  });
}
