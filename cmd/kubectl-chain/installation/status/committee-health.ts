import { fault, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { at, listAt } from '../../../../src/change/json.ts';
import type { NodeAnswer } from '../../../../src/client/reader.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import { isSameAddress } from '../../core/chain/published-nodes.ts';
import { nodeJson, type NodeJson } from './node-json.ts';

/** A validator that was not asked: it has published no address, or the user has chosen other endpoints. */
export interface UnaskedJson {
  readonly org: string;
  readonly endpoint: string;
  /** Whether a node that answered is connected to it; null if none says. */
  readonly connected: boolean | null;
}

interface CommitteeHealth {
  readonly nodes: readonly NodeJson[];
  readonly unasked: readonly UnaskedJson[];
  /** Organisations whose node neither answers nor is connected to one that does. */
  readonly missing: readonly string[];
  readonly problems: readonly Problem[];
}

/** Accounts for every validator, by its own answer or by those of its peers. `chosen`: the endpoints that the user has named. */
export function committeeHealth(
  validators: readonly Validator[],
  answers: readonly NodeAnswer[],
  chosen: readonly string[],
): CommitteeHealth {
  const nodes = answers.map(nodeJson).map((node) => {
    const owner = validators.find(({ apiUrl }) => isSameAddress(apiUrl, node.endpoint));
    return node.reachable ? node : { ...node, org: owner?.org ?? '' };
  });
  const unasked = validators
    .filter(({ org }) => !nodes.some((node) => node.org === org))
    .map(({ org, apiUrl }) => ({ org, endpoint: apiUrl, connected: isConnected(answers, org) }));
  // The user never said that this machine can reach a node that joined later.
  const hidden = nodes.filter(
    ({ endpoint, org, reachable }) => !reachable && !chosen.includes(endpoint) && isConnected(answers, org) === true,
  );
  const isMissing = (org: string): boolean => {
    const own = nodes.filter((node) => node.org === org);
    if (own.some(({ reachable }) => reachable)) return false;
    return !(isConnected(answers, org) ?? own.length === 0);
  };
  const problemsOf = (node: NodeJson, i: number): readonly Problem[] => {
    const { endpoint, org, reachable, ready, notReady, error } = node;
    const unreachable = `${endpoint} cannot be reached: ${answers[i]?.reason ?? error}`;
    if (hidden.includes(node)) return [warning('node-hidden', `${org} is connected to its peers, but ${unreachable}`)];
    if (!reachable) return [fault('node-unreachable', unreachable)];
    return when(!ready, fault('node-not-ready', `${org} is not ready: ${notReady.join('; ') || 'no reason given'}`));
  };
  const cutOff = unasked
    .filter(({ connected }) => connected === false)
    .map(({ org }) => fault('node-disconnected', `no node that answered is connected to the node of ${org}`));
  const missing = validators.map(({ org }) => org).filter(isMissing);
  return { nodes, unasked, missing, problems: [...nodes.flatMap(problemsOf), ...cutOff] };
}

function isConnected(answers: readonly NodeAnswer[], org: string): boolean | null {
  const reports = answers.flatMap(({ status }) => listAt(status, 'peers')).filter((peer) => at(peer, 'id') === org);
  return reports.length === 0 ? null : reports.some((peer) => at(peer, 'connected') === true);
}

/** A line of the table of nodes. */
export function unaskedRow({ org, endpoint, connected }: UnaskedJson): NodeJson & { readonly state: string } {
  const state = connected === false ? 'disconnected' : '<not asked>';
  return { ...nodeJson({ endpoint, status: null, error: '' }), org, state };
}
