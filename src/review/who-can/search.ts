/** A breadth-first search from those who can change a namespace themselves to those who can act as them. */
import { ACCOUNT_PREFIX, shortUser } from '../../governance/accounts.ts';
import { SEE_SECRETS, CONTROL_PLANE_USERS, MASTERS, subjectOf, userOf, type Subject } from '../cluster/rbac.ts';
import { remembered } from '../remembered.ts';
import { abilitiesOf, type Abilities } from './abilities.ts';
import { directWays } from './direct-ways.ts';
import type { Facts } from './facts.ts';
import { forgedRequests } from './forged-requests.ts';
import { groupImpersonators, userImpersonators } from './impersonation.ts';
import { standInsOf, type StandIns } from './stand-ins.ts';
import { WAYS, type Proof, type Way, type WayName } from './ways.ts';

/** One subject with its shortest way; of equally short ones, the most dangerous. Fields may be added, never removed. */
export interface Answer {
  readonly subject: Subject;
  readonly way: WayName;
  readonly how: string;
  readonly remedy: string;
  readonly otherWays: readonly WayName[];
}

const ORDER = Object.keys(WAYS);
const byDanger = (a: Pick<Way, 'way'>, b: Pick<Way, 'way'>): number => ORDER.indexOf(a.way) - ORDER.indexOf(b.way);

/** The gate excludes their writes by name. The first one can start any Pod. */
const BUILT_IN: readonly Way[] = [
  ...[`${ACCOUNT_PREFIX}kube-system:replicaset-controller`, ...CONTROL_PLANE_USERS].map(subjectOf),
  'Group system:nodes',
].map((subject) => ({ subject, way: 'exemption' }));

const STEPS: Readonly<Record<StandIns['way'], (name: string) => Step>> = {
  impersonation: (name) => ({ way: 'impersonation', how: `impersonate ${name}`, needs: 'credential' }),
  tokens: (name) => ({ way: 'token', how: `request a token of ${name}` }),
  Pods: (name) => ({ way: 'token', how: `run code in a Pod of ${name}` }),
  Secrets: (name) => ({ way: 'token', how: `read a token of ${name} from a Secret`, reads: SEE_SECRETS }),
  roles: (name) => ({ way: 'token', how: `take a role that gets a token of ${name}` }),
  kubelets: () => ({ way: 'kubelet', needs: 'credential' }),
  certificates: () => ({ way: 'certificate' }),
};

type Step = Omit<Way, 'subject'>;

/** Acting as somebody who can only forge records gets nobody around the votes. */
const asForgery = (step: Step): Step => ({
  ...step,
  way: 'forged-request',
  how: `${step.how ?? WAYS[step.way].title}, and forge records`,
});

/** `granted`: the ways that approvals have opened. */
export function whoCanChange(facts: Facts, namespace: string, granted: readonly Way[] = []): readonly Answer[] {
  const abilities = abilitiesOf(facts);
  const found = new Map<Subject, Step[]>();
  const queue = [...BUILT_IN];
  const queued = new Map<Subject, Step[]>();
  const visit = (subject: Subject, step: Step): void => {
    const own = queued.getOrInsert(subject, []);
    if (own.some(({ needs, reads }) => needs === step.needs && reads === step.reads)) return;
    own.push(step);
    queue.push({ ...step, subject });
  };
  const add = (subject: Subject, step: Step): void => {
    const own = found.getOrInsert(subject, []);
    if (!own.some((one) => one.way === step.way)) own.push(step);
    if (step.reads !== undefined) visit(subject, { ...step, reads: undefined });
    visit(subject, step);
  };
  const addStandIns = (label = (step: Step) => step, unlisted: readonly Subject[] = []): void => {
    // A hundred administrators have the same hundred stand-ins. Each of those is added once, for the first of the others.
    const notAdded = new Map<StandIns, readonly Subject[]>();
    // The loop also visits what it appends.
    for (const { subject, needs = 'name', reads } of queue) {
      if (needs === null) continue;
      for (const some of sharedStandIns(abilities, subject, needs, reads)) {
        const subjects = notAdded.get(some) ?? some.subjects;
        if (subjects.length === 0) continue;
        const step = label(STEPS[some.way](shortUser(userOf(subject) ?? subject.replace('Group', 'the group'))));
        for (const other of subjects) if (other !== subject && !unlisted.includes(other)) add(other, step);
        notAdded.set(some, subjects.includes(subject) ? [subject] : []);
      }
    }
    queue.length = 0;
  };
  for (const way of [...directWays(facts, namespace), ...granted].sort(byDanger)) add(way.subject, way);
  addStandIns();
  // Many can read the webhook's secret. That comes last, so that it hides no longer way to change the namespace.
  const { ways, unlisted } = forgeriesOf(facts);
  for (const way of ways) add(way.subject, way);
  for (const subject of unlisted) visit(subject, { way: 'forged-request' });
  addStandIns(asForgery, unlisted);
  return [...found].map(answerOf).sort((a, b) => byDanger(a, b) || (a.subject < b.subject ? -1 : 1));
}

const forgeriesOf = remembered(forgedRequests);

const shared = remembered((_abilities: Abilities, some: StandIns) => some);

/** They are the same for every namespace. Equal lists are one object. */
const sharedStandIns = remembered((abilities: Abilities, subject: Subject, needs: Proof, reads: Way['reads']) =>
  standIns(abilities, subject, needs, reads).map((some) => shared(abilities, some)),
);

/** With `reads`, only the impersonators: the search visits the subject without it too. */
function standIns(abilities: Abilities, subject: Subject, needs: Proof, reads: Way['reads']): readonly StandIns[] {
  const [user, group] = [userOf(subject), subject.slice('Group '.length)];
  if (user !== undefined && reads === undefined) return standInsOf(abilities, user, needs);
  if (user !== undefined)
    return [{ way: 'impersonation', subjects: userImpersonators(abilities.rbac, user, { needs, reads }) }];
  const [isOfAccounts, namespace = '*'] = /^system:serviceaccounts(?::(.+))?$/.exec(group) ?? [];
  return [
    { way: 'impersonation', subjects: groupImpersonators(abilities.rbac, group, { needs, reads }) },
    ...(isOfAccounts === undefined || reads !== undefined
      ? []
      : standInsOf(abilities, `${ACCOUNT_PREFIX}${namespace}:*`, needs)),
  ];
}

function answerOf([subject, [first, ...others]]: readonly [Subject, readonly Step[]]): Answer {
  const { way, how = WAYS[way].title, remedy: usual = WAYS[way].remedy } = first as Step;
  // RBAC cannot take anything from this group.
  const remedy = subject === MASTERS ? 'lock its credentials away' : usual;
  return { subject, way, how, remedy, otherWays: others.map((other) => other.way) };
}
