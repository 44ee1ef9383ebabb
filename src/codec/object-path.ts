interface Resource {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
}

/** The path of an object in the API; without a name that of its collection. */
export function pathOf({ group, version, resource }: Resource, namespace: string, name: string): string {
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  // The admission request of a Namespace has its own name as namespace, but its path is that of a cluster-scoped object.
  const folder =
    namespace === '' || (group === '' && resource === 'namespaces')
      ? ''
      : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${root}${folder}/${resource}${name === '' ? '' : `/${encodeURIComponent(name)}`}`;
}
