import type { Changes } from '../../src/etcd/admission/unrecorded/entry.ts';
import { UNRECORDED } from '../../src/etcd/admission/unrecorded/list.ts';
import { code, page, table } from './markdown.ts';

function changesText(changes: Changes): string {
  return (Object.entries(changes) as [keyof Changes, readonly string[]][])
    .map(([part, keys]) => `${part === 'fields' ? '' : `${part} `}${keys.map(code).join(', ')}`)
    .join('; ');
}

export function storeWritesPage(): string {
  return page(
    'Writes that the store takes without a record',
    'API servers, controllers and kubelets make these writes to governed objects without a decision of the gate. [The store](../optional/store.md) cannot know who asked for a write, so **every organisation can make them**. Any other write needs an admitted record or, for webhook configurations and admission policies, [an approval](../optional/store.md#what-is-refused).',
    'Controllers act on caches, so an object on which a condition depends still counts for up to 30 seconds after it has changed. Only an exempted operator may orphan dependents without a record.',
    ...Object.entries(UNRECORDED).flatMap(([heading, entries]) => [
      `## ${heading}`,
      table(
        ['kinds', 'write', 'passes if', 'an update changes only'],
        entries.map(({ kinds = ['any'], operations, text, changes = {} }) => [
          kinds.join(', '),
          operations.join(', ').toLowerCase(),
          text,
          changesText(changes),
        ]),
      ),
    ]),
  );
}
