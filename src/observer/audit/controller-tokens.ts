import { CONTROLLER_ACCOUNTS, mayRequestToken, type Exclusion } from '../../change/index.ts';
import type { AuditEvent } from './audit-event.ts';

// k8s.io/apiserver/pkg/authentication/serviceaccount and k8s.io/kubernetes/pkg/serviceaccount, 1.36.
const ISSUED = 'authentication.kubernetes.io/issued-credential-id';
const CREDENTIAL = 'authentication.kubernetes.io/credential-id';
const POD = 'authentication.kubernetes.io/pod-name';
const FROM_SECRET = 'authentication.k8s.io/legacy-token';
const SECRET = 'authentication.k8s.io/legacy-token-manual-secret';
/** Each of them was reported as a finding when it was taken. */
const keptMax = 1_000;

interface Deps {
  readonly exclusions: readonly Exclusion[];
  /** The value that was stored before a restart, empty at first: a token is valid for up to a year. */
  readonly kept: () => string;
  readonly keep: (text: string) => void;
}

/**
 * Remembers who else took tokens of the control plane's controllers: to every webhook, a write with such a token looks
 * like a controller's own.
 */
export class ControllerTokens {
  readonly #deps: Deps;
  /** Who took each token, by the id of the credential. */
  readonly #requesters: Map<string, string>;

  constructor(deps: Deps) {
    this.#deps = deps;
    const kept = deps.kept();
    this.#requesters = new Map(kept === '' ? [] : (JSON.parse(kept) as [string, string][]));
  }

  /** The controller whose token this request took, unless taking it is the requester's normal task. Remembers the token. */
  issuedFor({ user, objectRef, annotations }: AuditEvent): string | undefined {
    const { resource, subresource, namespace = '', name = '' } = objectRef ?? {};
    const controller = `system:serviceaccount:${namespace}:${name}`;
    if (resource !== 'serviceaccounts' || subresource !== 'token' || !CONTROLLER_ACCOUNTS.has(controller))
      return undefined;
    const requester = user?.username ?? '';
    if (mayRequestToken(requester, name, this.#deps.exclusions)) return undefined;
    const id = annotations?.[ISSUED];
    if (id !== undefined) this.#remember(id, requester);
    return controller;
  }

  /** Who really wrote this in a controller's name, as text. Undefined if it was the control plane, or not a controller's name. */
  holderOf({ user, annotations }: AuditEvent): string | undefined {
    const { username = '', extra } = user ?? {};
    if (!CONTROLLER_ACCOUNTS.has(username)) return undefined;
    const pod = extra?.[POD]?.[0];
    if (pod !== undefined) return `the pod kube-system/${pod}`;
    if (annotations?.[FROM_SECRET] !== undefined)
      return `whoever has the token of the secret kube-system/${annotations[SECRET] ?? '?'}`;
    const requester = this.#requesters.get(extra?.[CREDENTIAL]?.[0] ?? '');
    return requester === undefined ? undefined : `whoever has the token that ${requester} took`;
  }

  #remember(id: string, requester: string): void {
    if (this.#requesters.has(id)) return;
    this.#requesters.set(id, requester.slice(0, 200));
    for (const oldest of this.#requesters.keys()) {
      if (this.#requesters.size <= keptMax) break;
      this.#requesters.delete(oldest);
    }
    this.#deps.keep(JSON.stringify([...this.#requesters]));
  }
}
