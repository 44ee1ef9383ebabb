interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: readonly string[];
      readonly node_types: readonly [readonly string[]];
      readonly edge_fields: readonly string[];
    };
  };
  readonly nodes: readonly number[];
  readonly edges: readonly number[];
  readonly strings: readonly string[];
}

/** Reads a heap snapshot of V8. `retainedInputs` counts the JSON documents that a substring keeps in memory. */
export function summariseHeap(text: string): { readonly liveBytes: number; readonly retainedInputs: number } {
  const { snapshot, nodes, edges, strings } = JSON.parse(text) as HeapSnapshot;
  const { node_fields: nodeFields, node_types: nodeTypes, edge_fields: edgeFields } = snapshot.meta;
  const field = (node: number, name: string): number => nodes[node + nodeFields.indexOf(name)] ?? 0;
  const inputs = new Set<number>();
  let [liveBytes, firstEdge] = [0, 0];
  for (let node = 0; node < nodes.length; node += nodeFields.length) {
    liveBytes += field(node, 'self_size');
    const end = firstEdge + field(node, 'edge_count') * edgeFields.length;
    if (nodeTypes[0][field(node, 'type')] === 'sliced string')
      for (let edge = firstEdge; edge < end; edge += edgeFields.length) {
        const parent = edges[edge + edgeFields.indexOf('to_node')] ?? 0;
        if (strings[field(parent, 'name')]?.startsWith('{"')) inputs.add(parent);
      }
    firstEdge = end;
  }
  return { liveBytes, retainedInputs: inputs.size };
}
