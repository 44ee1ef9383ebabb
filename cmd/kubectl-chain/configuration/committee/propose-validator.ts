import { openNodeDescriptor } from '../../../../src/client/descriptor.ts';
import { canonicalText, utf8Encode } from '../../../../src/codec/index.ts';
import type { FileDocument } from '../../../../src/files/documents.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { joinerKey } from '../../../../src/modules/committee/state-keys.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Json } from '../../../../src/types/json.ts';
import { refuseWithReplicas } from '../../../../src/review/chain/replicas.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { proposeConfig, requireVersion, type FileOptions } from '../../core/config/propose-config.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import { contentError } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

interface ValidatorOptions extends FileOptions {
  readonly remove?: readonly string[];
}

/** Proposes a new organisation, new keys of a validator, or the removal of one. The meaning of a descriptor depends on the existing validators. */
export function proposeValidator(terminal: Terminal, options: ValidatorOptions): Promise<void> {
  return proposeConfig(terminal, options, async ({ reader }) => {
    const { filename = [], remove = [] } = options;
    if (filename.length + remove.length !== 1)
      throw usageError('use one -f DESCRIPTOR or one --remove ORG: only one validator can change at a time');
    await refuseWithReplicas(reader, 'add or remove an organisation, or replace the keys of its node');
    const documents = await documentsOf(terminal, filename, 'descriptor');
    const { values } = await reader.state([KEY.validators, ...remove.map(joinerKey)]);
    const validators = documentOf(values, KEY.validators) ?? [];
    const of = (org: string): Validator | undefined => validators.find((validator) => validator.org === org);
    const puts = documents.flatMap((document): ConfigChange[] => {
      if (isPrinted(document, validators)) return [];
      const descriptor = canonicalText(document.value as Json);
      const { org, validator } = openNodeDescriptor(document.placeOf([]).file, utf8Encode(descriptor));
      const before = of(org);
      if (before === undefined) return [{ type: 'validator-join', descriptor, replaces: null }];
      const replaces = versionOf(before);
      return replaces === versionOf(validator) ? [] : [{ type: 'validator-replace', descriptor, replaces }];
    });
    const removals = remove.map((org): ConfigChange => {
      const leaving = of(org) ?? documentOf(values, joinerKey(org))?.validator;
      const replaces = requireVersion(leaving === undefined ? null : versionOf(leaving), `validator/${org}`);
      return { type: 'validator-remove', org: org as OrgId, replaces };
    });
    return [...puts, ...removals];
  });
}

/**
 * Whether this is the output of `kubectl chain validators -o yaml`. A changed one is refused: only the node itself can sign for its keys and
 * addresses.
 */
function isPrinted(document: FileDocument, validators: readonly Validator[]): boolean {
  const { kind, id, ...fields } = document.value as { readonly kind?: unknown; readonly id?: unknown };
  if (kind !== 'Validator') return false;
  const inForce = Object.entries(validators.find((validator) => validator.id === id) ?? { id: '' });
  const changed = inForce.find(([name, value]) => name !== 'id' && (fields as Record<string, unknown>)[name] !== value);
  if (inForce.length > 1 && changed === undefined) return true;
  throw contentError(
    document.placeOf([changed?.[0] ?? 'id']),
    'the descriptor is not signed by the node: use the descriptor.json that chain-node keygen wrote',
  );
}
