export interface TitledChange {
  readonly operation: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
}

/** One line for a change: "UPDATE deployments.apps/scale prod/web". The state stores it, so its form never changes. */
export function changeTitle({ operation, group, resource, subresource, namespace, name }: TitledChange): string {
  const kind = `${resource}${group === '' ? '' : `.${group}`}${subresource === '' ? '' : `/${subresource}`}`;
  // For the API server, a Namespace is in itself.
  const isInside = namespace !== '' && !(group === '' && resource === 'namespaces');
  return `${operation} ${kind} ${isInside ? `${namespace}/` : ''}${name}`.trimEnd();
}

/** No name has a slash. A title with a further one has a made-up subresource, and could seem to be about another namespace. */
const TITLE = /^(CREATE|UPDATE|DELETE|CONNECT) ([^ ./]+)(?:\.([^ /]+))?(?:\/(\S+))?(?: (?:([^/]+)\/)?([^/]*))?$/;

/** Decodes the stored title, which is all that a proposal keeps of its first change. Undefined for any other text that a proposer has signed. */
export function titledChange(title: string): TitledChange | undefined {
  const [, operation, resource = '', group = '', subresource = '', namespace = '', name = ''] = TITLE.exec(title) ?? [];
  return operation === undefined ? undefined : { operation, group, resource, subresource, namespace, name };
}
