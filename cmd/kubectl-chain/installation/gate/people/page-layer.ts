import { warning, type Problem } from '../../../../../src/client/problems/problem.ts';
import { someOf } from '../../../../../src/codec/english.ts';
import { keyIdOf } from '../../../../../src/crypto/index.ts';
import { isPage, pageOf, type Page } from '../../../../../src/governance/members/passkeys.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import type { NamedSpec } from '../../../../../src/review/coverage/requests.ts';
import type { PageFacts } from '../../../../../src/review/who-can/page-places.ts';
import { command, named, say, type Text } from '../../../../../src/text/sentence.ts';
import type { Organisation } from '../../../../../src/types/chain.ts';
import { withProblems, type Layer } from '../layer.ts';
import { askPage, type PageReply } from './page-address.ts';

const GUIDE = 'docs/guides/page.md';
const LAYER = {
  layer: 'page',
  required: false,
  failsIfNamed: true,
  notCovered: 'whether the page is honest, because anybody can copy its answer; whether telephones reach and trust it',
};

interface Company {
  readonly chain: string;
  readonly orgs: readonly Organisation[];
  readonly policies: readonly NamedSpec[];
  /** The page of another organisation may be on a network of its own, so only those of these are tried. */
  readonly own: readonly Organisation[];
  readonly pages: readonly PageFacts[];
}

/** Whether members can vote with passkeys. The layer is absent if there is no page, and no policy asks for one. */
export async function pageLayers(company: Company, env: NodeJS.ProcessEnv): Promise<readonly Layer[]> {
  const { chain, orgs, policies, own, pages } = company;
  const allowing = policies.filter(({ spec }) => spec.require.passkeys !== undefined).map(({ name }) => name);
  if (!orgs.some(({ members }) => members.some(isPage))) return allowing.length === 0 ? [] : [withoutPage(allowing)];
  const tried = own.filter(({ members }) => members.some(isPage));
  if (tried.length === 0) return [];
  const problems = (await Promise.all(tried.map((org) => problemsOfPage(chain, org, env)))).flat();
  if (problems.length > 0) return [{ ...LAYER, ...withProblems(problems), summary: 'passkeys cannot vote' }];
  const isInCluster = pages.some(
    ({ org, services }) => services.length > 0 && tried.some(({ name }) => name === org.name),
  );
  const notes = [
    ...when(
      allowing.length === 0,
      say`no policy allows passkeys yet. Run: ${command('kubectl chain propose govern NAMESPACE --passkeys 1')}`,
    ),
    ...when(
      isInCluster,
      say`the page runs in this cluster, so its administrators control it. A host of its own is safer, see ${GUIDE}`,
    ),
  ];
  const urls = tried.flatMap((org) => pageOf(org)?.url ?? []);
  return [{ ...LAYER, state: 'ok', found: say`${named(urls.join(', '))} answers as this chain's voting page`, notes }];
}

function withoutPage(policies: readonly string[]): Layer {
  const text = say`passkeys are allowed by policy ${named(someOf(policies))}, but there is no voting page, so nobody can use one`;
  const problem = warning('page-missing', text, say`Set one up, see ${GUIDE}`);
  return { ...LAYER, ...withProblems([problem]), summary: 'a policy allows passkeys, but there is no page' };
}

async function problemsOfPage(chain: string, org: Organisation, env: NodeJS.ProcessEnv): Promise<readonly Problem[]> {
  const page = pageOf(org);
  if (page === undefined) {
    const text = say`the key of the voting page is frozen, so no passkey of ${named(org.name)} can vote`;
    return [warning('page-frozen', text, say`Give the page a new key, see "A hijacked page" in ${GUIDE}`)];
  }
  const problem = problemOfReply(await askPage(page.url, env), { chain, org: org.name }, page);
  return problem === undefined ? [] : [problem];
}

function problemOfReply(reply: PageReply, expected: { chain: string; org: string }, page: Page): Problem | undefined {
  const problem = (kind: string, what: Text, remedy: Text): Problem =>
    warning(kind, say`${named(page.url)} ${what}`, remedy);
  switch (reply.kind) {
    case 'unreachable':
      return problem(
        'page-unreachable',
        say`cannot be reached from this machine (${reply.code})`,
        'Check that the page runs, that its DNS name and Ingress lead to it, and that you are on a network that may reach it',
      );
    case 'certificate':
      return problem(
        'page-certificate',
        say`has no certificate that this machine accepts (${reply.code}), and browsers refuse passkeys without one`,
        'Give it a valid certificate for that name. If your company has its own CA, name that file in NODE_EXTRA_CA_CERTS',
      );
    case 'other':
      return problem(
        'page-not-served',
        say`answers with HTTP ${reply.status}, and not as a voting page`,
        reply.status >= 500
          ? "Read the page's log, and check that the Ingress names its Service and port"
          : 'Let the Ingress pass all paths of that host to the page, without a redirect or a login before /.well-known/kubectl-chain',
      );
    case 'page':
      if (reply.chain !== expected.chain || reply.org !== expected.org)
        return problem(
          'page-of-another-chain',
          'is the voting page of another chain or organisation',
          "Give each chain's page a host name of its own, and point this one to this chain's page",
        );
      if (reply.keyId === keyIdOf(page.key)) return undefined;
      return problem(
        'page-key',
        'runs with another key than the one that was voted on',
        say`If you gave it that key, run ${command(`kubectl chain propose page ${page.url} -f page.descriptor.json`)} with its descriptor. Otherwise see "A hijacked page" in ${GUIDE}`,
      );
  }
}
