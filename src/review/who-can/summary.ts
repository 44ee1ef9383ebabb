/** The answer in a few lines, for `init`, `propose govern` and `check`. */
import { command, say, type Text } from '../../text/sentence.ts';
import { firstOf, someOf } from '../../codec/english.ts';
import { matchesGlob } from '../../governance/pattern.ts';
import { when } from '../configuration/change-review.ts';
import { distinct } from '../coverage/selectors.ts';
import { abilitiesOf } from './abilities.ts';
import type { Facts } from './facts.ts';
import { ownersText, pageAnswers, powerText } from './page-owners.ts';
import { whoCanChange } from './search.ts';
import { WAYS, type WayName } from './ways.ts';

/** In one line. The command `who-can` lists all. */
export const SUBJECTS_MAX = 25;

export const NEVER_SEEN =
  'the members of groups; other authorizers and admission webhooks; credentials and privileged Pods that already exist; who can instruct a listed controller or mutator; access to machines, etcd, the cloud account and image registries';

export const unreadLines = ({ unread }: Pick<Facts, 'unread'>): readonly string[] =>
  when(unread.length > 0, `this list may be incomplete, because you cannot list ${unread.join(', ')}`);

/** `patterns`: namespaces as policies name them. Those with the same answer share their lines. */
export function summaryLines(facts: Facts, patterns: readonly string[]): readonly string[] {
  const namespaces = new Set(
    patterns.flatMap((pattern) => {
      const bound = facts.rbac.namespaces.filter((name) => matchesGlob(pattern, name));
      return bound.length > 0 && bound.length <= SUBJECTS_MAX ? bound : [pattern];
    }),
  );
  const answers = [...namespaces].map((namespace) => {
    const byWay = Map.groupBy(whoCanChange(facts, namespace), ({ way }) => way);
    const lines = [...byWay].map(
      ([way, rows]) =>
        `  ${WAYS[way].title}: ${firstOf(
          rows.map(({ subject }) => subject),
          SUBJECTS_MAX,
        ).join(', ')}`,
    );
    const pages = pageAnswers(facts, abilitiesOf(facts), namespace).flatMap((page) => [
      `  the owners of ${page.url}: ${ownersText(page)}`,
      `    ${powerText(page)}`,
    ]);
    return { namespace, lines: [...lines, ...pages] };
  });
  return [
    ...[...Map.groupBy(answers, ({ lines }) => lines.join('\n')).values()].flatMap((same) => [
      `Who can change ${same.map(({ namespace }) => namespace).join(', ')} alone (remedies: kubectl chain who-can NAMESPACE):`,
      ...(same[0]?.lines ?? []),
    ]),
    ...unreadLines(facts).map((line) => `  ${line}`),
  ];
}

/** Members have chosen these, or they change no intent. */
const NO_BYPASSES: readonly WayName[] = [
  'break-glass',
  'repair',
  'exemption',
  'helm-release',
  'status',
  'forged-request',
];

/** Only who gets around the votes, the most dangerous first, and not how. */
export function bypassLines(facts: Facts, namespaces: readonly string[]): readonly Text[] {
  const subjects = namespaces
    .flatMap((namespace) => whoCanChange(facts, namespace))
    .flatMap(({ way, subject }) => (NO_BYPASSES.includes(way) ? [] : subject));
  const line = say`RBAC still lets ${someOf(distinct(subjects))} get around the votes. To see how, run this later: ${command(`kubectl chain who-can ${namespaces[0]}`)}`;
  return [...when(subjects.length > 0, line), ...unreadLines(facts)];
}
