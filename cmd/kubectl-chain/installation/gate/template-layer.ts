import { coversCreation, mutatorsOf, TEMPLATED } from '../../../../src/change/index.ts';
import { listMutatorObjects } from '../../core/cluster/mutators.ts';
import type { List } from '../../../../src/review/cluster/list-of.ts';
import { qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import type { Layer } from './layer.ts';
import type { MutatorReports } from './mutator-reports.ts';

const NEVER_COMPARED =
  'kinds that no policy governs; the resources, ports and placement of objects that controllers create, because API server plugins, quotas and schedulers fill these in';
const EXCUSED =
  "objects that run something other than what their approved owner specifies, if an approved or adopted mutator selects them: the mutator's backend, parameters and match conditions are not checked, but kubectl chain verify lists the differences";

const distinct = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort();

/** Observers compare the objects that controllers make with the template of their owner. This layer shows which mutators excuse a difference. */
export async function templateLayer(list: List, reports: MutatorReports): Promise<Layer> {
  const layer = { layer: 'templates', required: false };
  const objects = await listMutatorObjects(list);
  if (objects === undefined) {
    const found = 'mutating webhook configurations and policies cannot be read';
    return { ...layer, state: 'unknown', found, notCovered: `${NEVER_COMPARED}; ${EXCUSED}` };
  }
  const kinds = TEMPLATED.map((templated) => {
    const [group = '', resource = ''] = templated.split('/');
    const by = mutatorsOf(objects).filter((mutator) => coversCreation(mutator, { group, resource }));
    return { title: qualifiedResource({ group, resource }), by };
  });
  const open = kinds.filter(({ by }) => by.length > 0);
  const whole = kinds.filter(({ by }) => by.length === 0).map(({ title }) => title);
  const unapproved = open
    .flatMap(({ by }) => by)
    .filter((one) => reports.areKnown && reports.unapprovedIn(one).length > 0);
  const { trusting } = reports;
  const found = [
    ...(whole.length === 0 ? [] : [`${whole.join(', ')} are compared with what their owners ask for`]),
    ...open.map(({ title, by }) => `${title} may be changed by ${distinct(by.map(({ name }) => name)).join(', ')}`),
    ...distinct(
      unapproved.map(
        (one) =>
          `${one.name} is neither approved nor adopted for namespaces ${reports.unapprovedIn(one).join(', ')}, so any difference that it causes there is reported`,
      ),
    ),
    ...(open.length === 0 || reports.areKnown ? [] : ['too few observers report which of them are approved']),
    ...(trusting.length === 0
      ? []
      : [`not compared by ${trusting.join(', ')}, because their nodes are configured not to (podsRewritten)`]),
  ];
  const compared =
    trusting.length === 0
      ? `${whole.length} of ${kinds.length} kinds compared`
      : `not compared by ${trusting.length} nodes`;
  return {
    ...layer,
    state: open.length === 0 && trusting.length === 0 ? 'ok' : 'missing',
    summary:
      unapproved.length === 0
        ? compared
        : `unapproved mutator ${distinct(unapproved.map(({ name }) => name)).join(', ')}`,
    found: found.join('; '),
    notCovered: open.length === 0 ? NEVER_COMPARED : `${NEVER_COMPARED}; ${EXCUSED}`,
  };
}
