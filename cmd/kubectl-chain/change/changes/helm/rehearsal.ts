import { at, isObject, mapAt, textAt, without } from '../../../../../src/change/json.ts';
import { canonicalText } from '../../../../../src/codec/index.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { nameOf } from '../../../../../src/review/cluster/objects.ts';
import type { JsonObject } from '../../../../../src/types/json.ts';
import { objectsIn } from '../../../core/prediction/helm-release.ts';
import { withPostRenderer } from './post-renderer.ts';
import { renderChart, type ChartSource, type RenderedChart } from './predict-chart.ts';

/**
 * If the real run of Helm 4 will need our post-renderer, this tries it in a dry run. Helm then also parses the chart's own output with a stricter
 * library, and rewrites the annotations that belong to that library. Throws CLI_HELM, CLI_HELM_WOULD_FAIL.
 */
export async function rehearse(chart: ChartSource, { kube, rendering, again }: RenderedChart): Promise<void> {
  const { postRendered, inputs } = rendering;
  const isRepeatable = inputs !== undefined && again.postRendered === postRendered && again.rest === rendering.rest;
  if (chart.helm.isVersion3 || isRepeatable || postRendered === '') return;
  // The first rendering has printed its notes already.
  const terminal = { ...chart.session.terminal, stderr: () => undefined };
  const session = { ...chart.session, terminal };
  const rehearsed = await withPostRenderer(
    { ...chart.helm, terminal },
    chart.command,
    kube,
    postRendered,
    (helm, command) => renderChart({ ...chart, session, helm, command }, 'once'),
  );
  const results = new Set((await objectsIn(kube, rehearsed.rendering.postRendered)).map(contentOf));
  const changed = (await objectsIn(kube, postRendered)).find((object) => !results.has(contentOf(object)));
  if (changed === undefined) return;
  throw new ChainError('CLI_HELM_WOULD_FAIL', {
    problems: `it would change ${textAt(changed, 'kind')} ${nameOf(changed)} when it runs the post-renderer that keeps the approved values`,
    remedy: 'Helm 4 rewrites annotations under config.kubernetes.io. Remove them from the chart, or use Helm 3.',
  });
}

/** Helm drops an empty map of annotations, which changes no stored object. */
function contentOf(object: JsonObject): string {
  const annotations = at(object, 'metadata', 'annotations');
  if (isObject(annotations) && Object.keys(annotations).length > 0) return canonicalText(object);
  return canonicalText(mapAt(object, ['metadata'], (metadata) => without(metadata as JsonObject, ['annotations'])));
}
