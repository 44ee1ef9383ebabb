import { counted } from '../../../codec/english.ts';
import { expectedHooksKey } from '../../../modules/findings/state-keys.ts';
import { authoritiesIn } from '../ca-certificates.ts';
import { when, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import { staleWarning, versionOf } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';

/** The chain keeps only hashes of the present entry, so there is nothing to compare with. */
export async function reviewHook(
  context: ReviewContext,
  { cluster, hook, announced, replaces }: ChangeOf<'guard-put'>,
): Promise<PartialReview> {
  const subject = `webhook ${hook} of cluster ${cluster}`;
  const expected = (await context.document(expectedHooksKey(cluster)))?.hooks.find(({ name }) => name === hook);
  const isInForce = expected !== undefined && versionOf(expected) === replaces;
  const earlier = isInForce ? expected.announced.length : 0;
  return {
    warnings: when(context.isPending && !isInForce, staleWarning(subject)),
    weakenings: hookWeakenings(announced),
    notes: when(earlier > 0, `it withdraws ${counted(earlier, 'earlier announcement')}`),
    diff: yamlDiff(undefined, {
      announced: announced.map(({ url, caBundle }) => ({
        address: url,
        authorities: authoritiesIn(Buffer.from(caBundle, 'base64')),
      })),
    }),
  };
}

export function hookWeakenings(announced: ChangeOf<'guard-put'>['announced']): readonly string[] {
  const urls = [...new Set(announced.map(({ url }) => url))];
  return urls.map(
    (url) =>
      `the nodes will accept any server that answers at ${url} as the webhook, if it has a certificate from the CAs below`,
  );
}
